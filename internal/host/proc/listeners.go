package proc

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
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
func Listeners(netns string, addrs []netip.Addr) ([]Listener, error) {
	return InNetns(netns, func() ([]Listener, error) {
		if !slices.ContainsFunc(addrs, isLocal) {
			return nil, fmt.Errorf("%v is no address of this host", addrs)
		}
		return threadListeners()
	})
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
	//lint:ignore SA1019 the suggested sock_diag is a module that a kernel may lack, and these tables are small
	four, err := thread.NetTCP()
	//lint:ignore SA1019 as above
	six, _ := thread.NetTCP6() // absent without IPv6
	for _, s := range append(four, six...) {
		if addr, _ := netip.AddrFromSlice(s.LocalAddr); s.St == unix.BPF_TCP_LISTEN {
			all = append(all, Listener{netip.AddrPortFrom(addr.Unmap(), uint16(s.LocalPort)), s.Inode})
		}
	}
	return all, err
}

// Owner returns a function that reports whether one of the processes is seen to have a socket open.
func Owner(processes []*Process) func(Listener) bool {
	open := map[uint32]bool{}
	for _, p := range processes {
		maps.Copy(open, tcpinfo.Sockets(p.PID))
	}
	return func(s Listener) bool { return open[uint32(s.inode)] }
}
