package etcd

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen"
)

// EnableLogin has a cluster want a login, which is that of a user who may do all.
func EnableLogin(ctx context.Context, sys loadgen.System, user, password string) error {
	s := loadgen.Underlying(sys).(*system)
	leader := loadgen.Leading(s.Status(ctx)).Node
	for _, call := range []struct {
		method string
		fields []string
	}{
		{"UserAdd", []string{user, password}}, {"RoleAdd", []string{"root"}}, {"UserGrantRole", []string{user, "root"}}, {"AuthEnable", nil},
	} {
		var request []byte
		for i, field := range call.fields {
			request = appendBytes(request, byte(i+1), field)
		}
		if _, err := s.ask(ctx, leader, "/etcdserverpb.Auth/"+call.method, request); err != nil {
			return err
		}
	}
	return nil
}

// Compact discards the cluster's history before a revision.
func Compact(ctx context.Context, sys loadgen.System, revision uint64) error {
	const physical = 2 << 3
	request := append(protowire.AppendVarint([]byte{1 << 3}, revision), physical, 1)
	_, err := loadgen.Underlying(sys).(*system).ask(ctx, 1, "/etcdserverpb.KV/Compact", request)
	return err
}

// Ask makes one call of etcd's API at a node, such as "KV/Put".
func Ask(ctx context.Context, sys loadgen.System, node int, method string, request []byte) ([]byte, error) {
	return loadgen.Underlying(sys).(*system).ask(ctx, node, "/etcdserverpb."+method, request)
}

// Field encodes a short string field of a request.
func Field(number byte, text string) []byte { return appendBytes(nil, number, text) }

// Size returns the size of a node's database, and whether it reports NOSPACE.
func Size(ctx context.Context, sys loadgen.System, node int) (uint64, bool, error) {
	m, err := loadgen.Underlying(sys).(*system).member(ctx, node)
	return m.size, m.full, err
}

// QuotaMetric is the quota as it is read from etcd 3.5.
func QuotaMetric(ctx context.Context, sys loadgen.System) float64 {
	return loadgen.Underlying(sys).(*system).quotaMetric(ctx, 1)
}

// UseLogin has sys log in from now on.
func UseLogin(sys loadgen.System, user, password string) {
	loadgen.Underlying(sys).(*system).user, loadgen.Underlying(sys).(*system).password = user, password
}

// CompactEvery sets the interval of the Kubernetes workload's compactions.
func CompactEvery(sys loadgen.System, d time.Duration) {
	loadgen.Underlying(sys).(*system).kube.compactEvery = d
}

// Library returns etcd's own client for a node.
func Library(ctx context.Context, sys loadgen.System, node int) (*clientv3.Client, error) {
	return loadgen.Underlying(sys).(*system).library(ctx, node)
}

// NewLeaseID returns an ID like those of raftrig's leases.
var NewLeaseID = newLeaseID
