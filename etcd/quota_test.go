package etcd

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftrig/loadgen"
)

// A stalled cluster reports no new revision, but may still apply the writes that were lost.
func TestLostWritesUseTheBudget(t *testing.T) {
	b := &budget{cost: 1}
	b.stop.Store(8)
	b.hard.Store(10)
	var failure error
	p := newProtocol(loadgen.Wiring{Slots: 1, Lanes: 1, Fail: func(err error) { failure = err }}, new(access), b)
	sent := 0
	for ; sent < 100 && p.affords(); sent++ {
		p.writes++
		p.Lost(0)
	}
	if sent != 10 || failure != errQuota {
		t.Errorf("%d writes were sent, %v", sent, failure)
	}
}

// The server answers as etcd 3.6.8 does to a user without the root role.
func TestStatusRequiresRoot(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
		return status.Error(codes.PermissionDenied, "etcdserver: permission denied")
	}))
	go server.Serve(listener)
	defer server.Stop()
	s := &system{access: access{addrs: []netip.AddrPort{listener.Addr().(*net.TCPAddr).AddrPort()}}}
	_, _, err = s.discover(t.Context(), []string{"a"}, func(string) {})
	if !errors.As(err, new(*loadgen.AccessError)) || !strings.Contains(err.Error(), "root role") {
		t.Error(err)
	}
}
