package etcd

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math"
	"strconv"

	"raftrig/internal/results/signals"
)

// Bounds on what a metrics page can make the client keep.
const (
	maxLine    = 64 << 10
	maxPeers   = 64
	maxBuckets = 64
	maxValue   = 1 << 62
)

// counted maps a metric to the signal that its series add up to. Older releases lack some.
var counted = map[string]string{
	"etcd_server_proposals_pending":             signals.Pending,
	"etcd_server_leader_changes_seen_total":     signals.LeaderChanges,
	"etcd_server_heartbeat_send_failures_total": signals.LateHeartbeats,
	"etcd_server_apply_duration_seconds_count":  signals.Applies,
	"etcd_server_apply_duration_seconds_sum":    signals.ApplyTime,
	"etcd_server_slow_apply_total":              signals.SlowApplies,
	"etcd_network_active_peers":                 signals.Peers,

	"etcd_disk_wal_fsync_duration_seconds_count":      signals.Syncs,
	"etcd_disk_wal_fsync_duration_seconds_sum":        signals.SyncTime,
	"etcd_disk_wal_write_bytes_total":                 signals.DiskBytes,
	"etcd_disk_backend_commit_duration_seconds_count": signals.StateSyncs,
	"etcd_disk_backend_commit_duration_seconds_sum":   signals.StateTime,

	"etcd_debugging_snap_save_total_duration_seconds_count":                signals.Snapshots,
	"etcd_debugging_snap_save_total_duration_seconds_sum":                  signals.SnapshotTime,
	"etcd_snap_db_save_total_duration_seconds_sum":                         signals.SnapshotTime,
	"etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count":  signals.Compactions,
	"etcd_disk_backend_defrag_duration_seconds_count":                      signals.Compactions,
	"etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_sum":    signals.CompactionTime,
	"etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_sum": signals.CompactionTime,
	"etcd_disk_backend_defrag_duration_seconds_sum":                        signals.CompactionTime,

	"process_cpu_seconds_total":     signals.CPUTime,
	"process_resident_memory_bytes": signals.MemoryBytes,
	"process_start_time_seconds":    signals.StartTime,
	"go_sched_gomaxprocs_threads":   signals.Cores,
	"go_gc_duration_seconds_sum":    signals.Paused,
}

// page is what raftrig uses of a member's /metrics. It is not changed once it has been parsed.
type page struct {
	member    uint64
	values    map[string]float64 // by signal
	quota     float64
	failed    float64 // writes; etcd's success label misses those that an alarm refuses
	installed float64 // snapshots from a leader
	syncs     histogram
	peers     map[uint64]*peer
	// Recent releases time their writes. Older ones time gRPC calls, with --metrics=extensive.
	writes, calls timing
}

type peer struct {
	sent   float64
	probes histogram
}

type timing struct{ count, seconds float64 }

var errNotMetrics = errors.New("the response is not etcd's metrics page")

// parsePage reads Prometheus' text format, with buffer as its only memory for text.
func parsePage(r io.Reader, buffer []byte) (*page, error) {
	p := &page{values: make(map[string]float64, len(counted)), peers: map[uint64]*peer{}}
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
	// Counts of gRPC calls by status code are over half of the page, and nearly all are 0.
	if len(line) == 0 || line[0] == '#' || bytes.HasPrefix(line, []byte("grpc_server_handled_total")) && bytes.HasSuffix(line, []byte("} 0")) {
		return nil, nil, 0, false
	}
	name, rest, labeled := bytes.Cut(line, []byte("{"))
	if end := bytes.LastIndexByte(rest, '}'); labeled && end >= 0 {
		labels, rest = rest[:end], rest[end+1:]
	} else {
		name, rest, _ = bytes.Cut(line, []byte(" "))
	}
	rest, _, _ = bytes.Cut(bytes.TrimSpace(rest), []byte(" "))
	value, err := strconv.ParseFloat(string(rest), 64)
	return name, labels, value, err == nil && value >= 0 && value <= maxValue
}

// label returns the value of a label. Those that are used contain no commas or quotes.
func label(labels []byte, name string) []byte {
	for pair := range bytes.SplitSeq(labels, []byte(",")) {
		if key, value, _ := bytes.Cut(pair, []byte("=")); string(key) == name {
			return bytes.Trim(value, `"`)
		}
	}
	return nil
}

func (p *page) add(name, labels []byte, value float64) {
	if signal, ok := counted[string(name)]; ok {
		if bytes.HasSuffix(name, []byte("_milliseconds_sum")) {
			value /= 1e3
		}
		p.values[signal] += value
		return
	}
	switch string(name) {
	case "etcd_server_id":
		p.member, _ = strconv.ParseUint(string(label(labels, "server_id")), 16, 64)
	case "etcd_server_quota_backend_bytes":
		p.quota = value
	case "etcd_network_snapshot_receive_success":
		p.installed += value
	case "etcd_disk_wal_fsync_duration_seconds_bucket":
		p.syncs.add(labels, value)
	case "etcd_network_peer_sent_bytes_total":
		p.peer(labels).sent = value
	case "etcd_network_peer_round_trip_time_seconds_bucket":
		p.peer(labels).probes.add(labels, value)
	case "etcd_server_request_duration_seconds_count", "etcd_server_request_duration_seconds_sum":
		if string(label(labels, "success")) != "false" {
			p.writes.add(name, label(labels, "type"), value)
		}
	case "grpc_server_handled_total":
		if isWrite(label(labels, "grpc_method")) && isServerError(label(labels, "grpc_code")) {
			p.failed += value
		}
	case "grpc_server_handling_seconds_count", "grpc_server_handling_seconds_sum":
		p.calls.add(name, label(labels, "grpc_method"), value)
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

func isWrite(method []byte) bool {
	return string(method) == "Put" || string(method) == "Txn" || string(method) == "DeleteRange"
}

// isServerError excludes the gRPC codes that a healthy cluster returns, as for an expired lease.
func isServerError(code []byte) bool {
	switch string(code) {
	case "ResourceExhausted", "Unavailable", "DeadlineExceeded", "DataLoss", "Internal", "Unknown":
		return true
	}
	return false
}

func (t *timing) add(name, method []byte, value float64) {
	switch {
	case !isWrite(method):
	case bytes.HasSuffix(name, []byte("_sum")):
		t.seconds += value
	default:
		t.count += value
	}
}

// histogram has its buckets in ascending order.
type histogram []bucket

type bucket struct {
	lower, upper      float64
	count, cumulative float64
}

func (h *histogram) add(labels []byte, cumulative float64) {
	upper, err := strconv.ParseFloat(string(label(labels, "le")), 64)
	if last := h.last(); err == nil && upper > last.upper && last.upper <= maxValue && cumulative >= last.cumulative && len(*h) < maxBuckets {
		*h = append(*h, bucket{last.upper, upper, cumulative - last.cumulative, cumulative})
	}
}

func (h histogram) last() bucket {
	if len(h) == 0 {
		return bucket{}
	}
	return h[len(h)-1]
}

// longestSince returns a lower bound for the largest value that was added after old.
func (h histogram) longestSince(old histogram) (longest float64) {
	for i, b := range h {
		var before float64
		if i < len(old) {
			before = old[i].count
		}
		if b.count < before { // the server has restarted
			return h.longestSince(nil)
		} else if b.count > before {
			longest = b.lower
		}
	}
	return longest
}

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
	zeros := x.probes[0].count
	count := x.probes.last().cumulative - zeros
	for _, b := range x.probes[1:] {
		if b.count > 0 && b.cumulative-zeros >= count/4 {
			if count < settledFrom {
				return b.lower / 2
			}
			return b.lower
		}
	}
	return math.Inf(1)
}
