package braft

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"

	"raftrig/internal/fleet"
	"raftrig/loadgen"
)

// httpNode is the HTTP side of a node.
type httpNode struct {
	self, leader int
	refuse       string // what transfer_leader says; "" takes it
	transfers    []map[string]string
	stat         string // braft's own page, of a server that is not raftrig's
}

func (n *httpNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if n.stat != "" {
		if r.URL.Path != "/raft_stat/Atomic" || r.URL.Query().Get("console") != "1" {
			http.NotFound(w, r)
		} else if n.stat != "no group" {
			io.WriteString(w, n.stat)
		}
		return
	}
	switch r.URL.Path {
	case "/raftrig/status":
		json.NewEncoder(w).Encode(map[string]any{
			"node": n.self, "leads": n.self == n.leader, "leader": n.leader, "term": 3, "applied": 10, "count": 7,
			"digest": "d", "version": "scripted 1", "log": "in memory", "committed_index": 12,
		})
	case "/braft.CliService/transfer_leader":
		var m map[string]string
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || r.Method != http.MethodPost {
			http.Error(w, "malformed", http.StatusBadRequest)
			return
		}
		if n.refuse != "" {
			http.Error(w, n.refuse, http.StatusInternalServerError)
			return
		}
		n.transfers = append(n.transfers, m)
		// As brpc answers with a message that has no fields: nothing.
	case "/raft_stat/Atomic": // our servers are not to be asked for it
		io.WriteString(w, "last_committed_index: 99\r\n")
	default:
		http.NotFound(w, r)
	}
}

// httpNodes serves nodes on one port of several loopback addresses, and opens
// them as a system.
func httpNodes(t *testing.T, nodes ...*httpNode) *system {
	t.Helper()
	hosts := []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}[:len(nodes)]
	ports, err := fleet.FreePorts(1, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	for i, n := range nodes {
		if n == nil {
			continue
		}
		l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(hosts[i]), uint16(ports[0]))))
		if err != nil {
			t.Fatal(err)
		}
		srv := &http.Server{Handler: n}
		done := make(chan struct{})
		go func() { srv.Serve(l); close(done) }()
		t.Cleanup(func() { srv.Close(); <-done })
	}
	s, err := open(t.Context(), hosts, ports[0], "Atomic")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStatus(t *testing.T) {
	s := httpNodes(t, &httpNode{self: 1, leader: 1}, &httpNode{self: 3, leader: 1}, nil)
	nodes := s.Status(t.Context())
	want := loadgen.NodeStatus{Node: 1, Addr: s.addrs[0].String(), Leads: true, Leader: 1, Term: 3, Applied: 10, Count: 7,
		Digest: "d", Version: "scripted 1", Log: "in memory"}
	if !reflect.DeepEqual(nodes[0], want) {
		t.Errorf("%+v", nodes[0])
	}
	if err := nodes[1].Err; err == nil || !strings.Contains(err.Error(), "it reports that it is node 3") {
		t.Error(err)
	}
	if err := nodes[2].Err; err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Error(err)
	}
}

// A server that is not raftrig's tells who leads, by braft's page, and no more.
func TestForeignStatus(t *testing.T) {
	const page = "[Atomic]\r\npeer_id: x\r\nstate: %s\r\nterm: 7\r\nleader: %s\r\nelection_timer: timeout(1000ms) STOPPED\r\nknown_applied_index: 12\r\n"
	nodes := []*httpNode{{}, {stat: fmt.Sprintf(page, "LEADER", "")}, {stat: fmt.Sprintf(page, "FOLLOWER", "0.0.0.0:0:0:0")}}
	s := httpNodes(t, nodes...)
	nodes[0].stat = fmt.Sprintf(page, "FOLLOWER", peerID(s.addrs[1])+":0")
	got := s.Status(t.Context())
	for i, want := range []loadgen.NodeStatus{{Leader: 2}, {Leader: 2, Leads: true}, {}} {
		want.Node, want.Addr, want.Term, want.Applied, want.Foreign = i+1, s.addrs[i].String(), 7, 12, true
		if !reflect.DeepEqual(got[i], want) {
			t.Errorf("%+v, want %+v", got[i], want)
		}
	}
	nodes[0].stat, nodes[1].stat, nodes[2].stat = "no group", "state: LEADER\n", "state: LEADER\nterm: -1\n"
	for i, want := range []string{`it has no group "Atomic"`, "has no term", "has no term"} {
		if err := s.Status(t.Context())[i].Err; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("node %d: %v, want %q", i+1, err, want)
		}
	}
}

func TestTransferLeader(t *testing.T) {
	leader := &httpNode{self: 2, leader: 2}
	s := httpNodes(t, &httpNode{self: 1, leader: 2}, leader, nil)
	if err := s.TransferLeader(t.Context(), 2); err != nil || len(leader.transfers) != 0 {
		t.Errorf("to the leader: %v, %v", err, leader.transfers)
	}
	if err := s.TransferLeader(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	got := leader.transfers[0]
	if len(got) != 3 || got["group_id"] != "Atomic" || got["leader_id"] != s.addrs[1].String()+":0" || got["peer_id"] != s.addrs[0].String()+":0" {
		t.Errorf("%v", got)
	}
	leader.refuse = "[E1]no such peer\nsecond line"
	if err := s.TransferLeader(t.Context(), 3); err == nil || err.Error() != "transfer from node 2 to node 3: HTTP status 500 [E1]no such peer" {
		t.Error(err)
	}
	leader.leader = 1
	if err := s.TransferLeader(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "no leader; node 3 at ") {
		t.Error(err)
	}
	for _, node := range []int{0, 4} {
		if err := s.TransferLeader(t.Context(), node); err == nil {
			t.Errorf("transfer to node %d", node)
		}
	}
}

func TestProductDefaults(t *testing.T) {
	p := Product()
	f := flag.NewFlagSet("", flag.ContinueOnError)
	p.Flags(f)
	if err := f.Parse([]string{"-port", "81", "-group", "G"}); err != nil {
		t.Fatal(err)
	}
	sys, err := p.Open(t.Context(), []string{"127.0.0.1", "127.0.0.2"})
	if err != nil {
		t.Fatal(err)
	}
	defer sys.Close()
	if s := loadgen.Underlying(sys).(*system); s.group != "G" || s.addrs[1].String() != "127.0.0.2:81" {
		t.Errorf("%+v", s)
	}
	if p.Name != "braft" || p.Size != 8 {
		t.Errorf("%+v", p)
	}
}

func TestOpenRejects(t *testing.T) {
	for _, test := range []struct {
		hosts []string
		port  int
		group string
		want  string
	}{
		{[]string{"127.0.0.1"}, 0, "G", "port 0"},
		{[]string{"127.0.0.1"}, 1, "", "-group"},
		{[]string{"127.0.0.1", "127.0.0.2", "127.0.0.1"}, 1, "G", "nodes 1 and 3 have one address"},
	} {
		if _, err := open(context.Background(), test.hosts, test.port, test.group); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v, want %q", err, test.want)
		}
	}
}

func TestDefaultCapStaysBelowTheServersLimit(t *testing.T) {
	source, err := os.ReadFile("server/options.h")
	_, rest, _ := strings.Cut(string(source), "kMaxPending = 1 <<")
	var bits int
	if _, scanErr := fmt.Sscan(rest, &bits); err != nil || scanErr != nil {
		t.Fatal(err, scanErr)
	}
	p := Product()
	if n := loadgen.DefaultMaxInflight(loadgen.MaxRate, 10, p.Size, p.MaxInflight); n > 1<<bits*9/10 {
		t.Errorf("the cap is %d, and the server rejects requests from %d", n, 1<<bits)
	}
}
