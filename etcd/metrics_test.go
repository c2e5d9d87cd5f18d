package etcd

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/internal/results/signals"
)

const samplePage = `# TYPE etcd_server_id gauge
etcd_server_id{server_id="a1"} 1
etcd_server_quota_backend_bytes 2.147483648e+09
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 2
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 3
etcd_disk_wal_fsync_duration_seconds_count 3 1700000000000
etcd_disk_wal_fsync_duration_seconds_count_other 50
etcd_server_apply_duration_seconds_count{op="Put"} 4
etcd_server_apply_duration_seconds_count{op="a} 9 b"} 1
etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_sum 500
etcd_disk_backend_defrag_duration_seconds_sum 2
etcd_server_request_duration_seconds_count{success="true",type="Put"} 7
etcd_server_request_duration_seconds_count{success="true",type="Range"} 70
etcd_server_request_duration_seconds_count{success="false",type="Put"} 700
grpc_server_handled_total{grpc_code="ResourceExhausted",grpc_method="Put",grpc_type="unary"} 10
grpc_server_handled_total{grpc_code="NotFound",grpc_method="Put",grpc_type="unary"} 3
grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Watch",grpc_type="bidi_stream"} 4
etcd_network_peer_sent_bytes_total{To="b2"} 11
etcd_network_peer_round_trip_time_seconds_bucket{To="b2",le="0.0001"} 1
process_cpu_seconds_total NaN
process_resident_memory_bytes -1
etcd_server_proposals_pending +Inf
`

func TestParsePage(t *testing.T) {
	p, err := parsePage(strings.NewReader(samplePage), nil)
	want := map[string]float64{signals.Syncs: 3, signals.CompactionTime: 0.5, signals.DefragTime: 2}
	if err != nil || !maps.Equal(p.values, want) || p.member != 0xa1 || p.quota != 2<<30 || p.writes.count != 7 || p.failedWrites != 10 || p.peers[0xb2].sent != 11 {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestParsePageAllocatesNothingPerLine(t *testing.T) {
	text, buffer := strings.Repeat(samplePage, 200), make([]byte, maxLine)
	if n := testing.AllocsPerRun(3, func() { parsePage(strings.NewReader(text), buffer) }); n > 60 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzParsePage(f *testing.F) {
	f.Add(samplePage)
	f.Add("etcd_server_id{server_id=1} 1\n{\n}{ 1\na{,=} 1e999")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := parsePage(strings.NewReader(text), nil)
		if err != nil {
			return
		}
		figures := []float64{p.quota}
		for _, x := range p.appendSamples(nil, newPage(), 1, nil) {
			figures = append(figures, x.Value)
		}
		for _, x := range p.peers {
			figures = append(figures, x.sent, min(x.roundTrip(), 1))
		}
		for _, x := range figures {
			if !(x >= 0) || math.IsInf(x, 0) {
				t.Fatal(figures)
			}
		}
		if len(p.peers) > maxPeers || len(p.syncs) > maxBuckets || p.syncs.longestSince(p.syncs) != 0 {
			t.Fatalf("%+v", p)
		}
	})
}

// doubling has the counts in buckets up to 1, 2, 4 and so on.
func doubling(counts ...float64) (h histogram) {
	for i, count := range counts {
		h.add(fmt.Appendf(nil, `le="%d"`, 1<<i), h.total()+count)
	}
	return h
}

func TestHistogramEstimates(t *testing.T) {
	trip := func(counts ...float64) float64 { return (&peer{probes: doubling(counts...)}).roundTrip() }
	for name, x := range map[string][2]float64{
		"an old stall is not new":    {doubling(9, 5, 0, 1).longestSince(doubling(5, 4, 0, 1)), 1},
		"a stall after a restart":    {doubling(2, 0, 0, 1).longestSince(doubling(5, 4, 0, 1)), 4},
		"one prober reconnects":      {trip(0, 0, 40, 0, 0, 0, 0, 60), 2},
		"the peer started late":      {trip(500, 0, 0, 20, 20), 4},
		"the first probes are high":  {trip(0, 0, 0, 2), 2},
		"the peer has never replied": {trip(9, 0, 0), math.Inf(1)},
	} {
		if x[0] != x[1] {
			t.Errorf("%s: %v, want %v", name, x[0], x[1])
		}
	}
}

func scraping(t *testing.T, handlers ...http.HandlerFunc) *system {
	var urls []string
	for _, handler := range handlers {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		urls = append(urls, server.URL)
	}
	s := &system{discovered: true}
	s.scrapeAt(urls)
	t.Cleanup(func() { s.Close() })
	return s
}

func serving(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, text) }
}

func TestBadMetricsPages(t *testing.T) {
	for want, handler := range map[string]http.HandlerFunc{
		"HTTP status 302": func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/metrics" {
				http.Redirect(w, r, "/elsewhere", http.StatusFound)
			}
			io.WriteString(w, samplePage)
		},
		"exceeds 8 MiB": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", "gzip")
			z, _ := gzip.NewWriterLevel(w, gzip.HuffmanOnly)
			for _, err := io.WriteString(z, samplePage); err == nil; {
				_, err = io.WriteString(z, strings.Repeat("#", 9999)+"\n")
			}
		},
		"unexpected EOF": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "99999")
			io.WriteString(w, samplePage)
		},
		"not etcd's":       serving("process_cpu_seconds_total 1\n"),
		"metrics page":     serving(samplePage + strings.Repeat("x", 2*maxLine)),
		"another member's": serving(strings.Replace(samplePage, "a1", "a2", 1)),
	} {
		err := scraping(t, handler).scrapers[0].get(t.Context(), "/metrics", func(r io.Reader) error {
			_, err := parsePage(r, nil)
			return err
		})
		if err == nil {
			_, err = scraping(t, handler).metrics(t.Context(), 1, 0xa1, reuse{})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// A slow client port is no reason to change MONITOR_AT, as it would seem from the refusal there.
func TestSlowClientPortGetsNoHint(t *testing.T) {
	s := scraping(t, http.NotFound, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	<-s.scrapers[0].refresh(reuse{})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for named, hint := range map[int]bool{1: false, 2: true} {
		s.named = named // with 1, the second is the client port
		_, err := s.metrics(ended, 1, 0xa1, reuse{age: time.Hour})
		if text := s.unreadMetrics([]string{"1"}, err); strings.Contains(text, "MONITOR_AT") != hint {
			t.Error(text)
		}
	}
}

// A page is matched by its member ID, and outlasts callers that stop waiting.
func TestLatePage(t *testing.T) {
	var requests atomic.Int32
	release := make(chan struct{})
	s := scraping(t, serving(strings.Replace(samplePage, "a1", "a2", 1)), func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		<-release
		io.WriteString(w, samplePage)
	})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 3 {
		if _, err := s.metrics(ended, 1, 0xa1, reuse{}); !errors.Is(err, errPending) {
			t.Error(err)
		}
	}
	close(release)
	if p, err := s.metrics(t.Context(), 1, 0xa1, reuse{age: scrapeTimeout}); err != nil || p.member != 0xa1 || requests.Load() != 1 {
		t.Errorf("%+v after %d requests: %v", p, requests.Load(), err)
	}
}

func TestBenchmarksAreScrapedRarely(t *testing.T) {
	for name, x := range map[string]struct {
		ctx             context.Context
		term            uint64
		syncS           float64
		existing, reads bool
	}{
		"steady":    {ctx: t.Context()},
		"election":  {ctx: t.Context(), term: 1, reads: true},
		"preset":    {ctx: t.Context(), syncS: 0.0025},
		"slow disk": {ctx: t.Context(), syncS: 0.01, reads: true},
		"existing":  {ctx: t.Context(), existing: true, reads: true},
		"closing":   {ctx: signals.Closing(t.Context()), reads: true},
		"watch":     {ctx: signals.Passive(t.Context()), reads: true},
	} {
		s := scraping(t, serving(samplePage))
		s.discovered = x.existing
		s.observed = []observation{{scraped: time.Now(), page: &page{values: map[string]float64{signals.Syncs: 1, signals.SyncTime: x.syncS}}}}
		s.observePage(x.ctx, 1, member{header: header{member: 0xa1, term: x.term}})
		if s.Close(); s.scrapers[0].ended.IsZero() == x.reads {
			t.Errorf("%s: scraped is %v", name, !x.reads)
		}
	}
}

// The resolver rejects this name without a query.
func TestUnknownNameIsAMemberDown(t *testing.T) {
	s, hosts := &system{observed: make([]observation, 2)}, []string{"no..name", "no..name:1"}
	if new(access).resolve(t.Context(), hosts, 2379, false) == nil {
		t.Error("a fleet's unknown host was accepted")
	}
	if err := s.resolve(t.Context(), hosts, 2379, true); err != nil {
		t.Fatal(err)
	}
	samples, missing := s.Observe(t.Context())
	if len(samples) != 2 || samples[1] != (signals.Sample{Name: signals.Up, Node: 2}) || !strings.Contains(missing[1], "no..name") || s.Ping(t.Context(), 1) != 0 {
		t.Error(samples, missing)
	}
}

// The kernel accepts a connection for a paused process.
func TestPingOfAPausedNode(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	s := &system{access: access{addrs: []netip.AddrPort{listener.Addr().(*net.TCPAddr).AddrPort()}}}
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if s.Ping(ctx, 1) == 0 {
		t.Error("the wait was not reported")
	}
}
