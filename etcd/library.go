package etcd

import (
	"context"
	"math/rand/v2"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// library returns etcd's own client, connected to one node only. The caller closes it.
// With a login it fails unless the node answers.
func (s *system) library(ctx context.Context, node int) (*clientv3.Client, error) {
	if err := s.unresolved[node]; err != nil {
		return nil, err
	}
	config := clientv3.Config{
		Context: ctx, Endpoints: []string{s.addrs[node-1].String()}, TLS: s.config(node),
		Username: s.user, Password: s.password,
		Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithNoProxy(), grpc.WithAuthority(s.hosts[node-1])},
	}
	if s.user != "" {
		config.DialTimeout = loginTimeout
	}
	return clientv3.New(config)
}

// leaseMark is the upper half of the ID of every lease that raftrig grants, by which cleanup
// finds those that have no keys.
const leaseMark = 0x72726967

func newLeaseID() clientv3.LeaseID { return leaseMark<<32 | clientv3.LeaseID(rand.Uint32()) }
