package sock

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
)

// Resolve looks up each host, once, and puts the port behind its first
// address; a host may have a port of its own, host:port. Node i is hosts[i-1]; an
// error names it.
func Resolve(ctx context.Context, hosts []string, port int) ([]netip.AddrPort, error) {
	if port < 1 || port > 65535 {
		return nil, fmt.Errorf("-port %d: expected 1 to 65535", port)
	}
	addrs := make([]netip.AddrPort, len(hosts))
	for i, host := range hosts {
		host, port, err := SplitPort(host, port)
		if err != nil {
			return nil, fmt.Errorf("node %d: %w", i+1, err)
		}
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil {
			return nil, fmt.Errorf("node %d: %w", i+1, err)
		}
		addrs[i] = netip.AddrPortFrom(found[0].Unmap(), uint16(port))
	}
	return addrs, nil
}

// SplitPort splits host:port. A host alone, which may be an address of version 6
// without brackets, has the port that is given.
func SplitPort(addr string, port int) (string, int, error) {
	host, own, err := net.SplitHostPort(addr)
	if err != nil {
		return addr, port, nil
	}
	if port, err = strconv.Atoi(own); err != nil || port < 1 || port > 65535 {
		return "", 0, fmt.Errorf("%q: a port is 1 to 65535", addr)
	}
	return host, port, nil
}

// Own is this host's address on the way to host:port. Nothing is sent: connecting a UDP
// socket looks up the route.
func Own(to string) (netip.Addr, error) {
	c, err := net.Dial("udp", to)
	if err != nil {
		return netip.Addr{}, err
	}
	defer c.Close()
	return c.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), nil
}
