package aeron

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"raftrig/loadgen"
)

func TestMTUFollowsTheNodesOnlyIfAuto(t *testing.T) {
	for _, c := range []struct{ flag, nodes, want string }{
		{"auto", "1408", "1408"},
		{"auto", "16384", "8192"},
		{"auto", "", "8192"},
		{"8192", "1408", "8192"},
	} {
		m := newMTU()
		if err := m.Set(c.flag); err != nil {
			t.Fatal(err)
		}
		m.follow([]loadgen.NodeStatus{{}, {Settings: map[string]string{"mtu": c.nodes}}})
		if m.String() != c.want {
			t.Errorf("-mtu %s, nodes with %q: %v, want %s", c.flag, c.nodes, m, c.want)
		}
	}
}

func TestDialAsksForTheNodesMTU(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node":1,"settings":{"mtu":"1408"}}`)
	}))
	defer node.Close()
	base := strconv.Itoa(node.Listener.Addr().(*net.TCPAddr).Port - statusOffset)
	sys, err := opened([]string{"127.0.0.1"}, "-base-port", base, "-mtu", "auto", "-aeron-dir", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sys.Dial(loadgen.Wiring{Size: 4096}); err == nil || !strings.Contains(err.Error(), "with -mtu 1408") {
		t.Errorf("got %v, want a refusal for the nodes' MTU", err)
	}
}
