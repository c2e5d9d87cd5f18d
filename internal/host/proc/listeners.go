package proc

import (
	"fmt"
	"iter"
	"maps"
	"net"
	"net/netip"
	"runtime"
	"slices"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"raftrig/internal/system/tcpinfo"
)

// Listener is a listening TCP socket.
type Listener struct {
	netip.AddrPort
	inode uint64
}

// Listeners lists those of a network namespace (none: this one), which must have one of the addresses.
func Listeners(netns string, addrs []netip.Addr) (all []Listener, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		if netns == "" { // a thread that has entered another one must end
			defer runtime.UnlockOSThread()
		}
		if err = EnterNetns(netns); err != nil {
			return
		}
		if !slices.ContainsFunc(addrs, isLocal) {
			err = fmt.Errorf("%v is no address of this host", addrs)
			return
		}
		all, err = threadListeners()
	}()
	<-done
	return all, err
}

func isLocal(addr netip.Addr) bool {
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: addr.AsSlice()})
	return err == nil && c.Close() == nil
}

// threadListeners lists those of the calling thread's network namespace.
func threadListeners() (all []Listener, err error) {
	thread, err := procfs.NewFS("/proc/thread-self")
	if err != nil {
		return nil, err
	}
	for l, err := range listenersIn(thread) {
		if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}

// listenersIn yields those of a process's network namespace, first for IPv4.
func listenersIn(process procfs.FS) iter.Seq2[Listener, error] {
	return func(yield func(Listener, error) bool) {
		//lint:ignore SA1019 the suggested sock_diag is a module that a kernel may lack, and these tables are small
		for version, read := range []func() (procfs.NetTCP, error){process.NetTCP, process.NetTCP6} {
			table, err := read()
			if err != nil && version == 0 { // the second is absent without IPv6
				yield(Listener{}, err)
				return
			}
			for _, s := range table {
				addr, _ := netip.AddrFromSlice(s.LocalAddr)
				if s.St == unix.BPF_TCP_LISTEN && !yield(Listener{netip.AddrPortFrom(addr.Unmap(), uint16(s.LocalPort)), s.Inode}, nil) {
					return
				}
			}
		}
	}
}

// Listens reports whether a process itself listens on a port. A table of sockets takes milliseconds
// to read, so none is read needlessly.
func Listens(pid, port int) bool {
	own := tcpinfo.Sockets(pid)
	process, err := procfs.NewFS(fmt.Sprint("/proc/", pid))
	if len(own) == 0 || err != nil {
		return false
	}
	for l := range listenersIn(process) {
		if int(l.Port()) == port && own[uint32(l.inode)] {
			return true
		}
	}
	return false
}

// Owner returns a function that reports whether one of the processes is seen to have a socket open.
func Owner(processes []*Process) func(Listener) bool {
	open := map[uint32]bool{}
	for _, p := range processes {
		maps.Copy(open, tcpinfo.Sockets(p.PID))
	}
	return func(s Listener) bool { return open[uint32(s.inode)] }
}
