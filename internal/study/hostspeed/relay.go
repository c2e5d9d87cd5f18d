package hostspeed

import (
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
)

const messageBytes = 64

// relay is the imitated cluster. Closing the connection to a node ends it and its followers.
type relay struct {
	work  func()
	nodes sync.WaitGroup
}

// start returns the connection to the leader. The caller must call stop, also after an error.
func (r *relay) start() (*os.File, error) {
	first, err1 := r.node()
	second, err2 := r.node()
	leader, err := r.node(first, second)
	return leader, errors.Join(err1, err2, err)
}

func (r *relay) stop(leader *os.File) {
	leader.Close()
	r.nodes.Wait()
}

// node starts a thread that answers each message once its followers have.
func (r *relay) node(followers ...*os.File) (*os.File, error) {
	near, far, err := connect()
	r.nodes.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		for r.serve(far, followers) == nil {
		}
		for _, f := range append(followers, far) {
			f.Close()
		}
	})
	return near, err
}

func (r *relay) serve(caller *os.File, followers []*os.File) error {
	err := receive(caller)
	r.work()
	for _, f := range followers {
		if err == nil {
			err = send(f)
		}
	}
	for _, f := range followers {
		if err == nil {
			err = receive(f)
			r.work()
		}
	}
	if err != nil {
		return err
	}
	return send(caller)
}

// compute sorts pseudorandom numbers. A hash or a checksum would mostly show whether the CPU has
// an instruction for it.
func compute() {
	var numbers [512]uint32
	for i := 1; i < len(numbers); i++ {
		numbers[i] = numbers[i-1]*1664525 + 1013904223
	}
	slices.Sort(numbers[:])
}

func send(to *os.File) error {
	_, err := to.Write(make([]byte, messageBytes))
	return err
}

func receive(from *os.File) error {
	_, err := io.ReadFull(from, make([]byte, messageBytes))
	return err
}

// connect returns both ends of a loopback connection.
func connect() (near, far *os.File, err error) {
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if near, err = blocking(net.DialTCP("tcp4", nil, l.Addr().(*net.TCPAddr))); err == nil {
		far, err = blocking(l.AcceptTCP())
	}
	return near, far, err
}

// blocking takes a connection out of Go's poller, which would wake a further thread per message.
func blocking(c *net.TCPConn, err error) (*os.File, error) {
	if err != nil {
		return nil, err
	}
	defer c.Close()
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	var own int
	if closed := raw.Control(func(fd uintptr) { own, err = syscall.Dup(int(fd)) }); closed != nil || err != nil {
		return nil, errors.Join(closed, err)
	}
	err = syscall.SetNonblock(own, false)
	return os.NewFile(uintptr(own), "loopback connection"), err
}
