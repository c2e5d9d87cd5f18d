package nodegrpc

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"raftrig/loadgen"
)

func serve(t *testing.T, addr string) (netip.AddrPort, *grpc.Server) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	s := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(s, health.NewServer())
	go s.Serve(l)
	t.Cleanup(s.Stop)
	return netip.MustParseAddrPort(l.Addr().String()), s
}

// check returns the connection that the call used. The server fails for any service but "".
func check(ctx context.Context, addr netip.AddrPort, service string) (used *grpc.ClientConn, err error) {
	err = Call(ctx, addr, nil, func(conn *grpc.ClientConn) error {
		used = conn
		_, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{Service: service})
		return err
	})
	return used, err
}

func TestOnlySuccessfulPollsKeepTheirConnection(t *testing.T) {
	addr, _ := serve(t, "127.0.0.1:0")
	polling := loadgen.Polling(t.Context())
	if conn, err := check(t.Context(), addr, ""); err != nil || conn.GetState() != connectivity.Shutdown {
		t.Errorf("an ordinary call: error %v, or its connection is open", err)
	}
	if conn, err := check(polling, addr, "unknown"); err == nil || conn.GetState() != connectivity.Shutdown {
		t.Errorf("a failed poll: error %v, or its connection is open", err)
	}
	var last *grpc.ClientConn
	for tries := 0; ; tries++ { // a stalled host may let a connection expire
		conn, err := check(polling, addr, "")
		if err != nil || tries == 10 {
			t.Fatalf("%d polls shared no connection: error %v", tries, err)
		}
		if conn == last {
			break
		}
		last = conn
	}
	for s := last.GetState(); s != connectivity.Shutdown; s = last.GetState() {
		last.WaitForStateChange(t.Context(), s) // it must expire
	}
}

func TestPollsFollowARestart(t *testing.T) {
	addr, server := serve(t, "127.0.0.1:0")
	polling := loadgen.Polling(t.Context())
	conn, err := check(polling, addr, "")
	if err != nil {
		t.Fatal(err)
	}
	server.Stop()
	conn.WaitForStateChange(t.Context(), connectivity.Ready)
	if _, err := check(polling, addr, ""); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a stopped node: error %v", err)
	}
	serve(t, addr.String())
	if _, err := check(polling, addr, ""); err != nil {
		t.Errorf("a restarted node: %v", err)
	}
}

// A run asks for a node's status and for its signals at the same instant.
func TestSimultaneousPollsKeepTheirConnections(t *testing.T) {
	addr, _ := serve(t, "127.0.0.1:0")
	polling, used := loadgen.Polling(t.Context()), map[*grpc.ClientConn]bool{}
	const rounds = 20
	for range rounds {
		if err := Call(polling, addr, nil, func(outer *grpc.ClientConn) error {
			inner, innerErr := check(polling, addr, "")
			used[outer], used[inner] = true, true
			_, err := grpc_health_v1.NewHealthClient(outer).Check(polling, new(grpc_health_v1.HealthCheckRequest))
			return errors.Join(innerErr, err)
		}); err != nil {
			t.Fatal(err)
		}
	}
	if len(used) > rounds/2 { // a stalled host may let some expire
		t.Errorf("%d rounds of two polls used %d connections", rounds, len(used))
	}
}
