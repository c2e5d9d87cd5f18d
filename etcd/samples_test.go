package etcd

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/signals"
)

// timedText is a histogram with etcd's buckets, which double from 0.001.
func timedText(name, labels string, values ...float64) (text string) {
	var sum float64
	for _, v := range values {
		sum += v
	}
	for upper := 0.001; upper < 10; upper *= 2 {
		text += fmt.Sprintf("%s_bucket{%sle=\"%g\"} %d\n", name, labels, upper, len(slices.DeleteFunc(slices.Clone(values), func(v float64) bool { return v > upper })))
	}
	return text + fmt.Sprintf("%[1]s_bucket{%[2]sle=\"+Inf\"} %[3]d\n%[1]s_sum{%[2]s} %[4]g\n%[1]s_count{%[2]s} %[3]d\n", name, labels, len(values), sum)
}

func requestText(kind string, success bool, values ...float64) string {
	return timedText("etcd_server_request_duration_seconds", fmt.Sprintf(`success="%v",type=%q,`, success, kind), values...)
}

func callText(method, kind string, values ...float64) string {
	return timedText("grpc_server_handling_seconds", fmt.Sprintf("grpc_method=%q,grpc_type=%q,", method, kind), values...)
}

func handledText(method, code string, count int) string {
	return fmt.Sprintf("grpc_server_handled_total{grpc_code=%q,grpc_method=%q,grpc_type=\"unary\"} %d\n", code, method, count)
}

// sampled returns a line for each sample of the page now, such as "requests_total Put 3 new".
func sampled(t *testing.T, was, now string) (lines []string) {
	parse := func(text string) *page {
		p, err := parsePage(strings.NewReader("etcd_server_id{server_id=\"a1\"} 1\n"+text), nil)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	for _, x := range parse(now).appendSamples(nil, parse(was), 1, map[uint64]nodePage{0xb2: {node: 2}}) {
		line := fmt.Sprintf("%s %s %g %s", x.Name, x.Of, x.Value, map[bool]string{true: "new"}[x.New])
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	slices.Sort(lines)
	return lines
}

func TestSamples(t *testing.T) {
	const syncs, batches = "etcd_disk_wal_fsync_duration_seconds", "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds"
	collected := func(count, sum, longest float64) string {
		return fmt.Sprintf("go_gc_duration_seconds{quantile=\"1\"} %g\ngo_gc_duration_seconds_sum %g\ngo_gc_duration_seconds_count %g\n", longest, sum, count)
	}
	for name, x := range map[string]struct{ was, now, want, not string }{
		"a type appears": {requestText("Put", true, 1), requestText("Put", true, 1, 0.25) + requestText("Range", true, 10),
			"requests_total Put 2; request_s_max Put 0.128; write_s_max 0.128; requests_total Range 1 new; request_s_total Range 10 new; request_s_max Range 8.192", ""},
		"a read-only Txn is no write": {"", requestText("ReadonlyTxn", true, 1) + callText("Txn", "unary", 1),
			"writes_total 0; write_s_max 0; requests_total ReadonlyTxn 1 new", " Txn"},
		"a write that timed out": {"", requestText("Put", false, 7) + requestText("Put", true, 0.5) + handledText("Put", "Unavailable", 1),
			"writes_total 1; write_s_total 0.5; write_s_max 4.096; requests_total Put 2 new; failed_requests_total Put: Unavailable 1 new", "rejected"},
		"gRPC times the calls": {callText("Put", "unary"), callText("Put", "unary", 0.5) + callText("Txn", "unary") + callText("Watch", "bidi_stream", 9),
			"writes_total 1; write_s_max 0.256; requests_total Put 1 new", "Watch; Txn"},
		"nothing is timed": {handledText("Range", "OK", 2), handledText("Range", "OK", 5) + handledText("Range", "OutOfRange", 1),
			"reads_total 6; requests_total Range 6; rejected_requests_total Range: OutOfRange 1 new", "request_s; read_s; write_s_max; failed_requests"},
		"monitoring is no traffic": {"", handledText("Status", "PermissionDenied", 9) + handledText("Check", "Unavailable", 9) + callText("Status", "unary", 1) +
			requestText("ClusterMemberAttrSet", true, 1), "reads_total 0", "request"},
		"executions": {"", timedText("etcd_server_apply_duration_seconds", `op="Put",`, 0.25, 0.5) + timedText("etcd_server_range_duration_seconds", "", 3),
			"applies_total 2 new; apply_s_max 0.256; execution_s_total Put 0.75 new; execution_s_total Range 3 new; reads_total 1 new; read_s_max 2.048", ""},
		"a compaction's many short pauses": {"", batches + `_bucket{le="4"} 0` + "\n" + batches + `_bucket{le="8"} 200` + "\n" + batches + "_sum 1100\n" +
			"etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_sum 900\n", "compaction_pause_s_max 0.004; compaction_s_total 1.1", ""},
		"an old stall":        {timedText(syncs, "", 2.5), timedText(syncs, "", 2.5, 0.9), "stalled_syncs_total 1; sync_s_max 0.512", ""},
		"an old collection":   {collected(9, 4, 3), collected(11, 4.5, 3), "collection_s_max 0.25", ""},
		"a longer collection": {collected(9, 4, 3), collected(11, 8, 3.5), "collection_s_max 3.5", ""},
		"unreachable peers":   {"", "etcd_network_peer_sent_failures_total{To=\"b2\"} 4\netcd_network_peer_sent_failures_total{To=\"c3\"} 5\n", "send_failures_total 4", "total 5"},
		"unprintable type":    {"", strings.ReplaceAll(requestText("x", true, 1), `"x"`, "\"\x1b[2J\""), "writes_total 0", "request"},
	} {
		lines := sampled(t, x.was, x.now)
		for want := range strings.SplitSeq(x.want, "; ") {
			if !slices.Contains(lines, want) {
				t.Errorf("%s: no %q in %q", name, want, lines)
			}
		}
		for not := range strings.SplitSeq(x.not, "; ") {
			if not != "" && strings.Contains(strings.Join(lines, "\n"), not) {
				t.Errorf("%s: %q in %q", name, not, lines)
			}
		}
		// Prometheus returns series in another order than a page has.
		reversed := strings.Split(x.now, "\n")
		slices.Reverse(reversed)
		if other := sampled(t, x.was, strings.Join(reversed, "\n")); !slices.Equal(lines, other) {
			t.Errorf("%s: in reverse order, %q", name, other)
		}
	}
}

// What a member did before the first reading did not happen in the window.
func TestFirstPageHasNothingNew(t *testing.T) {
	p, _ := parsePage(strings.NewReader(samplePage), nil)
	for _, x := range p.appendSamples(nil, nil, 1, nil) {
		if x.New || strings.HasSuffix(x.Name, "_max") {
			t.Error(x)
		}
	}
}

func TestTypesAreBounded(t *testing.T) {
	var text strings.Builder
	for i := range 3 * maxTypes {
		text.WriteString(requestText(fmt.Sprint("T", i), true, 1))
	}
	if n := strings.Count(strings.Join(sampled(t, "", text.String()), "\n"), signals.Requests+" T"); n != maxTypes {
		t.Errorf("%d types", n)
	}
}

// A member that defragments serves its metrics, but not its status.
func TestPageOfABlockedMember(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	s := scraping(t, serving(samplePage+"etcd_disk_defrag_inflight 1\n"))
	s.addrs, s.hosts, s.observed = []netip.AddrPort{listener.Addr().(*net.TCPAddr).AddrPort()}, []string{"127.0.0.1"}, make([]observation, 1)
	for reading := range 20 {
		if reading == 3 { // until its ID is known, a page at another address may be anybody's
			s.observed[0].member.member = 0xa1
		}
		ctx, cancel := context.WithTimeout(t.Context(), pageWait+100*time.Millisecond)
		samples, _ := s.Observe(ctx)
		cancel()
		if slices.Contains(samples, signals.Sample{Name: signals.Defragmenting, Node: 1, Value: 1}) && slices.Contains(samples, signals.Sample{Name: signals.Up, Node: 1}) {
			if reading < 3 {
				t.Error("the page was taken for that of an unknown member")
			}
			return
		}
	}
	t.Error("the defragmentation was not reported")
}

// BenchmarkParsePage reads the page that ETCD_PAGE names, which is a saved /metrics.
func BenchmarkParsePage(b *testing.B) {
	text, buffer := []byte(samplePage), make([]byte, maxLine)
	if saved, err := os.ReadFile(os.Getenv("ETCD_PAGE")); err == nil {
		text = saved
	}
	for b.Loop() {
		if _, err := parsePage(bytes.NewReader(text), buffer); err != nil {
			b.Fatal(err)
		}
	}
}
