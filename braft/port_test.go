package braft

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"

	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/nodehttp"
)

// Of brpc's pages, only the statistics are served, and they do not show how the node was started.
func TestRealPortServesOnlyStatistics(t *testing.T) {
	server := realServer(t, "")
	for port, product := range map[uint16]clustertest.Product{8300: realGroup(server), 8301: commonGroup(server)} {
		c := clustertest.Start(t, product)
		addr := netip.AddrPortFrom(netip.MustParseAddr(c.Hosts[0]), port)
		workDir, err := os.Getwd()
		if err != nil {
			t.Fatal(err)
		}
		for path, want := range map[string]string{"/raft_stat": "last_committed_index", "/vars": "process_cpu_usage", "/status": "append_entries"} {
			for _, query := range []string{"", "?console=1"} {
				var page string
				if err := nodehttp.Get(t.Context(), addr, path+query, &page); err != nil || !strings.Contains(page, want) {
					t.Errorf("%s%s lacks %s: %v", addr, path+query, want, err)
				}
				for _, private := range []string{"process_cmdline", "process_username", "process_work_dir", server, workDir, c.Local.Dir} {
					if strings.Contains(page, private) {
						t.Errorf("%s%s shows %s", addr, path+query, private)
					}
				}
			}
		}
		absent := func(path string, err error) {
			if refusal := (*nodehttp.StatusError)(nil); !errors.As(err, &refusal) || refusal.Code != http.StatusNotFound {
				t.Errorf("%s%s is served: %v", addr, path, err)
			}
		}
		for _, path := range strings.Fields(`/ /flags /flags/raft_apply_batch?setvalue=7 /brpc.flags /rpcz/enable /hotspots/cpu /pprof/cmdline
			/pprof/symbol /connections /sockets /bthreads /ids /vlog /memory /protobufs /dir /threads /brpc_metrics /vars/process_cmdline`) {
			absent(path, nodehttp.Get(t.Context(), addr, path, nil))
		}
		self := peerID(addr)
		for method, request := range map[string]map[string]any{
			"reset_peer":   {"group_id": defaultGroup, "peer_id": self, "new_peers": []string{self}},
			"change_peers": {"group_id": defaultGroup, "leader_id": self, "new_peers": []string{self}},
			"snapshot":     {"group_id": defaultGroup},
		} {
			path := "/braft.CliService/" + method
			absent(path, nodehttp.Post(t.Context(), addr, path, request, nil))
		}
		c.Until("the initial settings and voters", func() string { // a node reports voters once it has applied them
			if n := c.Agreed(); n.Settings["apply_batch"] != "32" || len(n.Voters) != clustertest.Nodes {
				return fmt.Sprintf("%+v", n)
			}
			return ""
		})
	}
}
