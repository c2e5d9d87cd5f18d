package etcd

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"

	"raftrig/internal/results/signals"
)

// Bounds on what a metrics page can make the client keep.
const (
	maxLine    = 64 << 10
	maxPeers   = 64
	maxBuckets = 64
	maxTypes   = 64 // etcd has about 40 methods
	maxType    = 64 // bytes
	maxValue   = 1 << 62
)

// counted maps a metric to the signal that its series add up to. Older releases lack some.
var counted = map[string]string{
	"etcd_server_proposals_pending":             signals.Pending,
	"etcd_server_proposals_failed_total":        signals.FailedProposals,
	"etcd_server_leader_changes_seen_total":     signals.LeaderChanges,
	"etcd_server_heartbeat_send_failures_total": signals.LateHeartbeats,
	"etcd_server_slow_apply_total":              signals.SlowApplies,
	"etcd_server_slow_read_indexes_total":       signals.SlowReadIndexes,
	"etcd_network_active_peers":                 signals.Peers,

	"etcd_network_client_grpc_sent_bytes_total":     signals.ClientSentBytes,
	"etcd_network_client_grpc_received_bytes_total": signals.ClientReceivedBytes,
	"etcd_debugging_mvcc_watcher_total":             signals.Watchers,
	"etcd_debugging_mvcc_slow_watcher_total":        signals.SlowWatchers,
	"etcd_debugging_mvcc_events_total":              signals.WatchEvents,
	"etcd_debugging_mvcc_keys_total":                signals.Keys,
	"etcd_debugging_server_lease_expired_total":     signals.ExpiredLeases,

	"etcd_disk_wal_fsync_duration_seconds_count":      signals.Syncs,
	"etcd_disk_wal_fsync_duration_seconds_sum":        signals.SyncTime,
	"etcd_disk_wal_write_bytes_total":                 signals.DiskBytes,
	"etcd_disk_backend_commit_duration_seconds_count": signals.StateSyncs,
	"etcd_disk_backend_commit_duration_seconds_sum":   signals.StateTime,

	"etcd_debugging_snap_save_total_duration_seconds_count":               signals.Snapshots,
	"etcd_debugging_snap_save_total_duration_seconds_sum":                 signals.SnapshotTime,
	"etcd_snap_db_save_total_duration_seconds_sum":                        signals.SnapshotTime,
	"etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count": signals.Compactions,
	"etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_sum":   signals.CompactionTime,
	"etcd_disk_backend_defrag_duration_seconds_count":                     signals.Defrags,
	"etcd_disk_backend_defrag_duration_seconds_sum":                       signals.DefragTime,
	"etcd_disk_defrag_inflight":                                           signals.Defragmenting,

	"process_cpu_seconds_total":     signals.CPUTime,
	"process_resident_memory_bytes": signals.MemoryBytes,
	"process_start_time_seconds":    signals.StartTime,
	"process_open_fds":              signals.OpenFiles,
	"process_max_fds":               signals.OpenFilesLimit,
	"go_sched_gomaxprocs_threads":   signals.Cores,
	"go_gc_duration_seconds_sum":    signals.Paused,
}

type seriesReader = func(p *page, name, labels []byte, value float64)

// labeled has the metrics that are more than a sum.
var labeled = withHistograms(map[string]seriesReader{
	"etcd_server_id": func(p *page, _, labels []byte, _ float64) {
		p.member, _ = strconv.ParseUint(string(label(labels, "server_id")), 16, 64)
	},
	"go_gc_duration_seconds": func(p *page, _, _ []byte, v float64) { p.collection = max(p.collection, v) }, // of its quantiles

	"go_gc_duration_seconds_count":          func(p *page, _, _ []byte, v float64) { p.collections = v },
	"etcd_server_quota_backend_bytes":       func(p *page, _, _ []byte, v float64) { p.quota = v },
	"etcd_network_snapshot_receive_success": func(p *page, _, _ []byte, v float64) { p.installed += v },
	"grpc_server_handled_total":             (*page).addOutcome,

	"etcd_network_peer_sent_bytes_total":               func(p *page, _, labels []byte, v float64) { p.peer(labels).sent = v },
	"etcd_network_peer_sent_failures_total":            func(p *page, _, labels []byte, v float64) { p.peer(labels).failures = v },
	"etcd_network_peer_round_trip_time_seconds_bucket": func(p *page, _, labels []byte, v float64) { p.peer(labels).probes.add(labels, v) },

	"etcd_disk_wal_fsync_duration_seconds_bucket":                          func(p *page, _, labels []byte, v float64) { p.syncs.add(labels, v) },
	"etcd_disk_backend_commit_duration_seconds_bucket":                     func(p *page, _, labels []byte, v float64) { p.commits.add(labels, v) },
	"etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_bucket": func(p *page, _, labels []byte, v float64) { p.batchesMS.add(labels, v) },
}, map[string]seriesReader{
	"etcd_server_request_duration_seconds": (*page).addRequest,
	"grpc_server_handling_seconds":         (*page).addCall,
	"etcd_server_range_duration_seconds":   func(p *page, name, labels []byte, v float64) { p.ranges.add(name, labels, v) },
	"etcd_server_apply_duration_seconds":   func(p *page, name, labels []byte, v float64) { p.applies.add(label(labels, "op"), name, labels, v) },
})

func withHistograms(readers, histograms map[string]seriesReader) map[string]seriesReader {
	for name, read := range histograms {
		readers[name+"_bucket"], readers[name+"_count"], readers[name+"_sum"] = read, read, read
	}
	return readers
}

// page is what raftrig uses of a member's /metrics. It is not changed once it has been parsed.
type page struct {
	member       uint64
	values       map[string]float64 // by signal
	quota        float64
	hasLeader    float64
	failedWrites float64 // etcd's success label misses those that an alarm refuses
	installed    float64 // snapshots from a leader
	collections  float64
	collection   float64 // the longest of the last 256
	peers        map[uint64]*peer

	syncs, commits histogram
	batchesMS      histogram // of compactions, which release their lock after each
	ranges         timing    // their execution, from 3.6
	applies        byType    // from 3.5

	// Recent releases time their requests. Older ones time gRPC calls with --metrics=extensive,
	// and otherwise only count those that they have handled.
	timesRequests            bool
	requests, calls, handled byType
	writes                   timing // the requests that changed keys, if they succeeded
	failed, rejected         byType
}

type peer struct {
	sent, failures float64
	probes         histogram
}

func newPage() *page {
	return &page{values: make(map[string]float64, len(counted)), peers: map[uint64]*peer{}}
}

var errNotMetrics = errors.New("the response is not etcd's metrics page")

// parsePage reads Prometheus' text format, with buffer as its only memory for text.
func parsePage(r io.Reader, buffer []byte) (*page, error) {
	p := newPage()
	lines := bufio.NewScanner(r)
	lines.Buffer(buffer, maxLine)
	for lines.Scan() {
		if name, labels, value, ok := parseSeries(lines.Bytes()); ok {
			p.add(name, labels, value)
		}
	}
	if err := lines.Err(); err != nil && !errors.Is(err, bufio.ErrTooLong) {
		return nil, err // the sums of half a page would look like a counter reset
	} else if err != nil || p.member == 0 {
		return nil, errNotMetrics
	}
	return p, nil
}

// parseSeries splits `name{labels} value [timestamp]`.
func parseSeries(line []byte) (name, labels []byte, value float64, ok bool) {
	if len(line) == 0 || line[0] == '#' || isUnusedCount(line) {
		return nil, nil, 0, false
	}
	name, rest, braced := bytes.Cut(line, []byte("{"))
	if end := bytes.LastIndexByte(rest, '}'); braced && end >= 0 {
		labels, rest = rest[:end], rest[end+1:]
	} else {
		name, rest, _ = bytes.Cut(line, []byte(" "))
	}
	if string(rest) == " 0" { // as most are
		return name, labels, 0, true
	}
	rest, _, _ = bytes.Cut(bytes.TrimSpace(rest), []byte(" "))
	value, err := strconv.ParseFloat(string(rest), 64)
	return name, labels, value, err == nil && value >= 0 && value <= maxValue
}

// isUnusedCount spares the parser over half of a page: the counts of gRPC messages, and those of
// calls by status code, of which nearly all are 0.
func isUnusedCount(line []byte) bool {
	rest, ok := bytes.CutPrefix(line, []byte("grpc_server_"))
	return ok && (!bytes.HasPrefix(rest, []byte("handl")) || bytes.HasPrefix(rest, []byte("handled")) && bytes.HasSuffix(rest, []byte("} 0")))
}

// label returns the value of a label. Those that are used contain no commas or quotes.
func label(labels []byte, name string) []byte {
	for len(labels) > 0 {
		end := bytes.IndexByte(labels, ',')
		if end < 0 {
			end = len(labels)
		}
		if n := len(name); n < end && labels[n] == '=' && string(labels[:n]) == name {
			return bytes.Trim(labels[n+1:end], `"`)
		}
		labels = labels[min(end+1, len(labels)):]
	}
	return nil
}

// metricNames returns the names of the series that [page.add] uses.
func metricNames() []string {
	return slices.Concat(slices.Sorted(maps.Keys(counted)), slices.Sorted(maps.Keys(labeled)))
}

// add takes one series, in any order. Its labels are as on a page: a="x",b="y". The value must be
// between 0 and maxValue.
func (p *page) add(name, labels []byte, value float64) {
	if signal, ok := counted[string(name)]; ok {
		if bytes.HasSuffix(name, []byte("_milliseconds_sum")) {
			value /= 1e3
		}
		p.values[signal] += value
	} else if read, ok := labeled[string(name)]; ok {
		read(p, name, labels, value)
	} else if string(name) == hasLeaderMetric {
		p.hasLeader = value
	}
}

func (p *page) peer(labels []byte) *peer {
	id, _ := strconv.ParseUint(string(label(labels, "To")), 16, 64)
	x := p.peers[id]
	if x == nil {
		if x = new(peer); id != 0 && len(p.peers) < maxPeers {
			p.peers[id] = x
		}
	}
	return x
}

func (p *page) addRequest(name, labels []byte, value float64) {
	p.timesRequests = true
	if kind := label(labels, "type"); isFromClient(kind) {
		p.requests.add(kind, name, labels, value)
		if isWrite(string(kind)) && !bytes.HasSuffix(name, []byte("_bucket")) && string(label(labels, "success")) != "false" {
			p.writes.add(name, labels, value)
		}
	}
}

func (p *page) addCall(name, labels []byte, value float64) {
	if method := unaryMethod(labels); method != nil {
		p.calls.add(method, name, labels, value)
	}
}

func (p *page) addOutcome(_, labels []byte, value float64) {
	method, code := unaryMethod(labels), label(labels, "grpc_code")
	if method == nil || value == 0 {
		return
	}
	p.handled.count(method, value)
	outcome := append(append(append(make([]byte, 0, maxType), method...), ": "...), code...)
	switch string(code) {
	case "ResourceExhausted", "Unavailable", "DeadlineExceeded", "DataLoss", "Internal", "Unknown":
		p.failed.count(outcome, value)
		if isWrite(string(method)) {
			p.failedWrites += value
		}
	case "InvalidArgument", "PermissionDenied", "Unauthenticated", "OutOfRange", "FailedPrecondition", "NotFound":
		p.rejected.count(outcome, value)
	}
}

// unaryMethod returns nil for a stream, which lasts as long as its client likes, and for monitoring.
func unaryMethod(labels []byte) []byte {
	if method := label(labels, "grpc_method"); isFromClient(method) && string(label(labels, "grpc_type")) == "unary" {
		return method
	}
	return nil
}

// isFromClient excludes what raftrig asks while it watches, and what a member proposes as it starts.
func isFromClient(kind []byte) bool {
	switch string(kind) {
	case "Status", "Check", "MemberList", "ClusterMemberAttrSet", "ClusterVersionSet":
		return false
	}
	return true
}

// isWrite includes a read-only Txn, unless the server times its requests and calls it ReadonlyTxn.
func isWrite(kind string) bool { return kind == "Put" || kind == "Txn" || kind == "DeleteRange" }

// roundTrip returns a lower estimate of the round trip, or +Inf if there is none.
//
// Two probers each add a smoothed value every 30 s, so a window has too few and the member's
// lifetime is used. One prober reconnects for every probe, which makes the mean and the upper half
// too high. The lowest bucket also gets a zero every 5 s until the peer has first answered.
func (x *peer) roundTrip() float64 {
	// Both averages start from a probe that includes a handshake, and take a minute to forget it.
	const settledFrom = 12
	if x == nil || len(x.probes) == 0 {
		return math.Inf(1)
	}
	zeros := x.probes.count(0)
	count := x.probes.total() - zeros
	for i := 1; i < len(x.probes); i++ {
		if x.probes.count(i) > 0 && x.probes[i].cumulative-zeros >= count/4 {
			if count < settledFrom {
				return x.probes.lower(i) / 2
			}
			return x.probes.lower(i)
		}
	}
	return math.Inf(1)
}
