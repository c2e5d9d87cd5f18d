package etcd

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// healthMethod requires no login and, unlike Status, does not wait for a backend commit.
const healthMethod = "/grpc.health.v1.Health/Check"

// pings has connections of its own, so that they never make a status request dial.
type pings struct {
	mu    sync.Mutex
	conns map[int]*grpc.ClientConn // by node
}

// Ping implements loadgen.Observation.Ping.
func (s *system) Ping(ctx context.Context, node int) time.Duration {
	conn, err := s.pings.to(&s.access, node)
	if err != nil {
		return 0
	}
	ping := func() time.Duration {
		began := time.Now()
		_ = conn.Invoke(ctx, healthMethod, []byte(nil), new([]byte), grpc.ForceCodec(codec{})) // a learner's refusal is a reply too
		return time.Since(began)
	}
	connected := conn.GetState() == connectivity.Ready
	took := ping()
	if connected {
		return took
	}
	// A node may be paused already. A second request shows how much of the wait distance explains.
	const handshakeTrips, late = 5, 300 * time.Millisecond
	if took -= handshakeTrips * ping(); took < late {
		return 0
	}
	return took
}

func (p *pings) to(a *access, node int) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if conn, err := p.conns[node], a.unresolved[node]; conn != nil || err != nil {
		return conn, err
	}
	creds := insecure.NewCredentials()
	if a.secure != nil {
		creds = credentials.NewTLS(a.config(node))
	}
	conn, err := grpc.NewClient("passthrough:///"+a.addrs[node-1].String(), grpc.WithTransportCredentials(creds), grpc.WithNoProxy(), grpc.WithDisableServiceConfig())
	if err != nil {
		return nil, err
	}
	if p.conns == nil {
		p.conns = map[int]*grpc.ClientConn{}
	}
	p.conns[node] = conn
	return conn, nil
}

func (p *pings) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.conns {
		conn.Close()
	}
}
