package follow

import (
	"net/netip"

	"raftrig/loadgen"
)

// Dial is [New] followed by [Declare], for a System's Dial that does not wrap the client.
func Dial(w loadgen.Wiring, addrs []netip.AddrPort, p Protocol, o Options) (loadgen.Client, error) {
	c, err := New(w, addrs, p, o)
	if err != nil {
		return nil, err
	}
	return Declare(c), nil
}

// Declare declares the capabilities of a [Client], or of a type that embeds one. Pass the outer
// value, so that the methods which it overrides are the ones called.
func Declare(c interface {
	loadgen.Client
	loadgen.Pinner
	loadgen.Connector
	loadgen.GroupRouter
	loadgen.LeaderlessReader
}) loadgen.Client {
	return loadgen.DeclareClient(c, loadgen.ClientCapabilities{Pinner: c, Connector: c, GroupRouter: c, LeaderlessReader: c})
}
