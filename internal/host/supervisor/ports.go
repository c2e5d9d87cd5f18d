package supervisor

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/tcpinfo"
)

// Ports reports who listens at a node's address.
func (l *Host) Ports(ctx context.Context, n inventory.Node) (*wire.Ports, error) {
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", n.Private)
	if err != nil {
		return nil, err
	}
	p := &wire.Ports{Hosts: []string{n.Private}}
	for i := range ips {
		ips[i] = ips[i].Unmap()
		p.Hosts = append(p.Hosts, ips[i].String())
	}
	// Before the node's sockets are listed, so that a new one does not seem to be a stranger's.
	listeners, err := proc.Listeners(inventory.Namespace(l.Namespaces, n), ips)
	if err != nil {
		return nil, err
	}
	owns := func(proc.Listener) bool { return false }
	if pf, err := proc.ReadPIDFile(l.File(n, ".pid")); err == nil {
		members, _ := pf.Session()
		defer proc.CloseAll(members)
		p.Alive, p.Declared, owns = len(members) > 0, l.applied(n, pf.Argv).Declared, proc.Owner(members)
	}
	for _, s := range listeners {
		// A socket with the node's address takes precedence over one for all addresses.
		shadows := func(o proc.Listener) bool { return o.Port() == s.Port() && slices.Contains(ips, o.Addr()) }
		switch {
		case owns(s):
			p.Own = append(p.Own, s.AddrPort)
		case shadows(s), s.Addr().IsUnspecified() && !slices.ContainsFunc(listeners, shadows):
			p.Taken = append(p.Taken, int(s.Port()))
		}
	}
	slices.SortFunc(p.Own, netip.AddrPort.Compare)
	p.Own = slices.Compact(p.Own)
	return p, nil
}

// onceListening calls then as soon as a process itself listens on a port, unless ctx ends first.
func onceListening(ctx context.Context, pid, port int, then func()) {
	table, err := tcpinfo.Open(pid)
	if err != nil { // it has exited already
		return
	}
	defer table.Close()
	if proc.Until(ctx, func() bool { return table.Listens(pid, port) }) == nil {
		then()
	}
}
