package proc

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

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
		return ThreadListeners()
	})
}

func isLocal(addr netip.Addr) bool {
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: addr.AsSlice()})
	return err == nil && c.Close() == nil
}

// ThreadListeners lists those of the calling thread's network namespace.
// It does not use sock_diag, which is a module that a kernel may lack.
func ThreadListeners() (all []Listener, err error) {
	four, err := os.ReadFile("/proc/thread-self/net/tcp")
	six, _ := os.ReadFile("/proc/thread-self/net/tcp6") // absent without IPv6
	for line := range strings.Lines(string(four) + string(six)) {
		const local, state, inode = 1, 3, 9 // the columns
		columns := strings.Fields(line)
		if len(columns) <= inode || columns[state] != listening {
			continue
		}
		var l Listener
		var ip []byte
		var port uint16
		if _, err := fmt.Sscanf(columns[local]+" "+columns[inode], "%x:%x %d", &ip, &port, &l.inode); err != nil {
			return nil, fmt.Errorf("/proc/net/tcp has the line %q: %w", line, err)
		}
		for word := ip; len(word) >= 4; word = word[4:] { // each is printed as a number of this host
			binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
		}
		addr, _ := netip.AddrFromSlice(ip)
		l.AddrPort = netip.AddrPortFrom(addr.Unmap(), port)
		all = append(all, l)
	}
	return all, err
}

// listening is TCP_LISTEN in /proc/net/tcp.
const listening = "0A"

// Owner returns a function that reports whether one of the processes is seen to have a socket open.
func Owner(processes []*Process) func(Listener) bool {
	open := map[uint32]bool{}
	for _, p := range processes {
		maps.Copy(open, tcpinfo.Sockets(p.PID))
	}
	return func(s Listener) bool { return open[uint32(s.inode)] }
}
