package nats

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
)

// monitoredBy returns a system of one of raftrig's servers, which has that /jsz, and leads group S0 and S1 of the account R&D.
func monitoredBy(t *testing.T, jsz string, client netip.AddrPort) *system {
	monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page := map[string]string{"/varz": `{"tags": ["raftrig"]}`, "/jsz": jsz, "/raftz": "{}"}[r.URL.Path]
		if r.URL.Path == "/raftz" && r.FormValue("acc") == "R&D" {
			page = fmt.Sprintf(`{"R&D": {"S0": %[1]s, "S1": %[1]s}}`, fmt.Sprintf(`{"id": %[1]q, "leader": %[1]q, "state": "LEADER", "term": 3}`, peerID(1)))
		}
		_, _ = io.WriteString(w, page)
	}))
	t.Cleanup(monitor.Close)
	s := newSystem(new(access), []netip.AddrPort{client})
	t.Cleanup(func() { s.Close() })
	s.pages = []netip.AddrPort{netip.MustParseAddrPort(monitor.Listener.Addr().String())}
	return s
}

func TestStreamsInANamedAccount(t *testing.T) {
	status := func(streams string) loadgen.NodeStatus {
		return monitoredBy(t, `{"account_details": [{"id": "$G"}, {"id": "R&D", "stream_detail": [`+streams+`]}]}`, netip.AddrPort{}).Status(t.Context())[0]
	}
	if n := status(`{"name": "RAFTRIG", "stream_raft_group": "S0"}`); !n.Leads || n.Term != 3 {
		t.Errorf("one stream: %+v", n)
	}
	n := status(`{"name": "RAFTRIG-0-of-2", "stream_raft_group": "S0"}, {"name": "RAFTRIG-1-of-2", "stream_raft_group": "S1"}`)
	if len(n.Groups) != 2 || n.Groups[1].Leader != 1 {
		t.Errorf("two streams: %+v", n)
	}
}

func TestServerWithoutJetStreamIsRefused(t *testing.T) {
	api, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	go func() {
		for {
			conn, err := api.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(conn, "INFO {\"server_id\": \"a\", \"version\": \"2.15.3\"}\r\nPONG\r\n")
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	for _, groups := range []streams{1, 2} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s := monitoredBy(t, `{"disabled": true}`, netip.MustParseAddrPort(api.Addr().String()))
		s.wanted = groups
		if _, err := s.form(ctx, func(string) {}); errors.Is(err, errNoJetStream) || !strings.Contains(fmt.Sprint(err), `add "jetstream {}"`) {
			t.Errorf("%d streams: %v", groups, err)
		}
	}
}
