package etcd_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"raftrig/etcd"
	"raftrig/etcd/internal/apiprobe"
	"raftrig/etcd/internal/guarantees"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// Compactions do not reduce the safety check, and a node with a revision of its own fails it.
func TestMaintenance(t *testing.T) {
	p, dir := product(t), t.TempDir()
	t.Parallel()
	c := clustertest.Start(t, p, slices.Concat(p.QuickElections, []string{"--data-dir", filepath.Join(dir, "{id}")})...)
	status, stdout, stderr := c.Client("", "-out", t.TempDir(), "-workload", "kubernetes", "-keys", "20", "-mode", "open", "-rate", "100", "-warmup", "0", "-measure", "1s",
		"-drain-timeout", "60s", "-leader", "0", "-faults", "+1s compact; +200ms defragment follower; +200ms compact")
	if status != 0 && status != 3 || strings.Contains(stdout, "not made") {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}
	for _, want := range []string{"acknowledged writes present", "watches and revisions correct", "leases last their TTL"} {
		if !strings.Contains(stdout, want+": passed") {
			t.Errorf("%s did not pass: %s", want, stdout)
		}
	}
	if err := etcd.Compact(t.Context(), c.Sys, 2); err == nil || !strings.Contains(err.Error(), "has been compacted") {
		t.Errorf("the script did not compact: %v", err)
	}

	node, revision := c.Leader()%3+1, c.Agreed().Count+1000
	c.Kill(node)
	db, err := bbolt.Open(filepath.Join(dir, fmt.Sprint(node), "member/snap/db"), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		name := binary.BigEndian.AppendUint64(append(binary.BigEndian.AppendUint64(nil, revision), '_'), 0)
		return tx.Bucket([]byte("key")).Put(name, etcd.Field(1, "stray"))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	c.StartNode(node)
	c.Until("the revisions differ", func() string {
		if nodes := c.Status(); len(safety.Divergence(nodes)) == 0 {
			return fmt.Sprint(nodes)
		}
		return ""
	})
}

// tampered is a stream that changes the watch responses.
type tampered struct {
	grpc.ClientStream
	change func(*pb.WatchResponse)
}

func (s tampered) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if r, ok := m.(*pb.WatchResponse); ok && err == nil && !r.Created {
		s.change(r)
	}
	return err
}

// The probe must provoke and report what the checker needs. The cluster is an existing one.
func TestProbeFindsPlantedFaults(t *testing.T) {
	p := product(t)
	t.Parallel()
	c := clustertest.Start(t, p, slices.Concat(p.QuickElections, []string{"--initial-cluster-token", "theirs"})...)
	m := loadgen.Underlying(c.Sys).(interface {
		Compact(context.Context) error
		Defragment(context.Context, int) error
	})
	for _, err := range []error{m.Compact(t.Context()), m.Defragment(t.Context(), 1)} {
		if !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("maintenance of an existing cluster: %v", err)
		}
	}
	for want, change := range map[guarantees.Guarantee]func(*pb.WatchResponse){
		guarantees.Atomic:       func(r *pb.WatchResponse) { r.Events = r.Events[:min(1, len(r.Events))] },
		guarantees.Bookmarkable: func(r *pb.WatchResponse) { r.Header.Revision += 100 },
		guarantees.PrevKV: func(r *pb.WatchResponse) {
			if len(r.Events) > 0 && r.Events[0].Type == mvccpb.Event_DELETE {
				r.Events[0].PrevKv = nil
			}
		},
		guarantees.LeaseTTL: func(*pb.WatchResponse) {},
	} {
		conn, err := grpc.NewClient("passthrough:///"+c.Hosts[0]+":2379", grpc.WithNoProxy(), grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, o ...grpc.CallOption) (grpc.ClientStream, error) {
				s, err := open(ctx, d, cc, method, o...)
				return tampered{s, change}, err
			}))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		began := time.Now()
		checker := guarantees.New(func() time.Duration { return time.Since(began) })
		probe := apiprobe.Start(apiprobe.Config{Prefix: string(want) + "/", Conns: []*grpc.ClientConn{conn}, Checker: checker, LeaseID: func() int64 { return time.Now().UnixNano() }})
		defer probe.Stop()
		c.Until("a violation of "+string(want), func() string {
			n, got := checker.Result(func(int64) bool { return true })
			if slices.ContainsFunc(got, func(v guarantees.Violation) bool { return v.Guarantee == want }) {
				return ""
			}
			if leases := pb.NewLeaseClient(conn); want == guarantees.LeaseTTL && n.Renewals > 0 {
				all, _ := leases.LeaseLeases(t.Context(), new(pb.LeaseLeasesRequest))
				for _, l := range all.GetLeases() {
					_, _ = leases.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: l.ID})
				}
			}
			return fmt.Sprintf("%+v, %+v", n, got)
		})
		probe.Stop()
	}
}
