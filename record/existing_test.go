package record

import (
	"strings"
	"testing"
)

func existingRun(id string, addrs ...string) *Run {
	r := &Run{Schema: Schema, Product: "etcd", Cluster: Cluster{Topology: "existing", ID: id}}
	for i, addr := range addrs {
		r.Cluster.Nodes = append(r.Cluster.Nodes, Node{ID: i + 1, Addr: addr})
	}
	return r
}

func TestExistingClustersAreToldApart(t *testing.T) {
	named := existingRun("", "db1:2379")
	named.Cluster.Topology, named.Cluster.Foreign = "local", true
	seen := map[string]bool{}
	for i, r := range []*Run{
		existingRun("", "10.0.1.1:2379"), existingRun("", "10.0.2.1:2379"), // of an older release
		existingRun("a", "10.0.1.1:2379"), existingRun("b", "10.0.1.1:2379"), // behind a port forward
		existingRun("a", "10.0.2.1:2379"), named,
	} {
		public, err := r.Public()
		if err != nil {
			t.Fatal(err)
		}
		again, _ := public.Public()
		own, shared := r.Identity()[ExistingCluster], public.Identity()[ExistingCluster]
		if own == "" || shared == "" || seen[own] || seen[shared] || strings.Contains(own, shared) || again.Cluster.Fingerprint() != shared {
			t.Errorf("run %d has %q, and %q in public, after %v", i, own, shared, seen)
		}
		seen[own], seen[shared] = true, true
	}
	if d := existingRun("a", "x:1", "y:1").Identity().Differences(existingRun("a", "y:1", "x:1").Identity()); d != nil {
		t.Errorf("the order of the members matters: %v", d)
	}
	own := existingRun("", "127.0.0.11:2379")
	own.Cluster.Topology = "local"
	if fingerprint := own.Cluster.Fingerprint(); fingerprint != "" {
		t.Errorf("raftrig's own cluster has the fingerprint %s", fingerprint)
	}
}
