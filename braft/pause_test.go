package braft

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"raftrig/loadgen/clustertest"
)

// abandon sends a request whose client is gone before a paused node reads it.
func abandon(t *testing.T, addr, path, body string) {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	request := fmt.Sprintf("POST %s HTTP/1.1\r\nHost: node\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)
	if _, err := io.WriteString(conn, request); err != nil {
		t.Fatal(err)
	}
}

// A leader that resumes steps down with more pending writes than brpc's default run queue holds,
// and finds more requests for the node's mutex than it has workers. It must rejoin (server/turn.h).
func TestRealLeaderSurvivesPauses(t *testing.T) {
	server := realServer(t, "")
	for port, product := range map[string]clustertest.Product{"8300": realGroup(server), "8301": commonGroup(server)} {
		t.Run("port"+port, func(t *testing.T) {
			c := clustertest.Start(t, product)
			end := c.Load(20_000, 64)
			for range 5 {
				paused := c.Leader()
				c.Signal(paused, unix.SIGSTOP)
				addr := net.JoinHostPort(c.Hosts[paused-1], port)
				vote := fmt.Sprintf(`{"group_id":"Atomic","server_id":%q,"peer_id":%[1]q,"term":0,"last_log_term":0,"last_log_index":0}`, addr)
				for range 32 {
					abandon(t, addr, statPath, "")
					abandon(t, addr, statusPath, "")
					abandon(t, addr, "/braft.CliService/get_leader", `{"group_id":"Atomic"}`)
					abandon(t, addr, "/braft.RaftService/pre_vote", vote)
				}
				term := c.Term() // of its successor
				c.Signal(paused, unix.SIGCONT)
				c.Until("the resumed node to step down", func() string {
					if n := c.Status()[paused-1]; n.Err != nil || n.Term < term {
						return fmt.Sprintf("node %d is in term %d: %v", paused, n.Term, n.Err)
					}
					return ""
				})
			}
			c.Holds(0, end())
			for id := 1; id <= clustertest.Nodes; id++ {
				if log, err := c.Local.Log(id, -1); err != nil || bytes.Contains(log, []byte("rq is full")) {
					t.Errorf("a run queue of node %d was full: %v", id, err)
				}
			}
		})
	}
}
