// Package signals is the vocabulary between the sources that observe a cluster and the rules
// that diagnose it.
//
// A name's suffix gives its kind. "_total" is a counter, which a source reports as the server
// does, resets included. "_max" is the largest value since the source's previous reading. Any
// other signal is a gauge. Times are in seconds. A source omits what it cannot measure.
package signals

import (
	"context"
	"slices"
	"strings"
)

// Sample is one reading. Node, Peer and Of are as in record.Signal.
type Sample struct {
	Name       string
	Node, Peer int
	Of         string
	Value      float64
	// New marks a counter that the node did not have at its previous reading, because it was 0.
	New bool
}

// Source is read about once per second, by one goroutine.
type Source interface {
	// Observe returns what it could read before ctx ended, and one line for each thing that it
	// could not. It changes nothing in the cluster.
	Observe(ctx context.Context) (samples []Sample, missing []string)
}

type passiveKey struct{}

// Passive marks ctx as that of a watch without load. A product with several Raft groups then
// discovers one that has the cluster's own traffic, instead of the one that runs write to.
func Passive(ctx context.Context) context.Context { return context.WithValue(ctx, passiveKey{}, true) }

// IsPassive reports whether ctx comes from [Passive].
func IsPassive(ctx context.Context) bool { return ctx.Value(passiveKey{}) != nil }

// Optional are the signals that some products, releases or hosts do not have. A record lists those
// that it lacks for that reason, which tells them from those that could not be read.
var Optional = []string{
	NoSpace, Corrupt, Sealed, Revision, FailedWrites, Committed, Applied, Pending, LateHeartbeats, Writes, WriteTime, Applies, ApplyTime,
	Snapshots, SnapshotTime, Compactions, CompactionTime, Syncs, SyncTime, SyncLongest, Cores, RunQueueTime, Throttled, Paused, StartTime,
	RTT, SentBytes, ResentBytes, UnsentBytes, InFlightBytes, CwndBytes, Peers, WriteLongest,
}

// DoesNotReport is part of a source's line about a signal that its servers do not have. Every
// other line means that a reading failed.
const DoesNotReport = "does not report"

// settings are the gauges that usually stay the same.
var settings = []string{StartTime, Cores, ElectionTimeout, MinRTT, QuotaBytes, QuotaMessages}

// KeepsOnlyEnds reports whether a record omits the inner readings of a signal that never changed.
func KeepsOnlyEnds(name string) bool {
	return strings.HasSuffix(name, "_total") || slices.Contains(settings, name)
}

// Whether the cluster works, as each node reports it. An alarm is 1 while it makes the cluster
// refuse writes, and otherwise 0.
const (
	NoSpace         = "alarm_no_space"
	Corrupt         = "alarm_corrupt"
	Sealed          = "alarm_sealed"
	QuotaBytes      = "quota_bytes"    // the limit of StateBytes
	QuotaMessages   = "quota_messages" // the limit of Messages
	Messages        = "messages"
	Revision        = "revision"            // grows only with accepted writes, whereas the log also has refused ones
	FailedWrites    = "failed_writes_total" // through no fault of the request
	HasLeader       = "has_leader"
	Peers           = "connected_peers"
	FailedProposals = "failed_proposals_total"
	OpenFiles       = "open_files"
	OpenFilesLimit  = "open_files_limit"
)

// Raft state, per node.
const (
	Up                = "up"     // 1 if the node answered, otherwise 0
	Silent            = "silent" // 1 if the address in Of accepts connections but answers nothing; Node is 0 if unknown
	Leads             = "leads"
	Term              = "term"
	Committed         = "committed_index"
	Applied           = "applied_index"
	Lag               = "lag_entries" // as the leader reports it, where Applied is unknown
	Pending           = "pending_proposals"
	ElectionTimeout   = "election_timeout_s"
	LeaderChanges     = "leader_changes_total"
	LateHeartbeats    = "late_heartbeats_total"
	Writes            = "writes_total" // with WriteTime, the latency that the server measures
	WriteTime         = "write_s_total"
	WriteLongest      = "write_s_max" // a lower bound, if it comes from a histogram, as are the other maxima
	Applies           = "applies_total"
	ApplyTime         = "apply_s_total"
	ApplyLongest      = "apply_s_max"
	SlowApplies       = "slow_applies_total"
	Snapshots         = "snapshots_total"
	SnapshotTime      = "snapshot_s_total"
	Compactions       = "compactions_total"
	CompactionTime    = "compaction_s_total"
	CompactionPause   = "compaction_pause_s_max" // the longest time for which one blocked writes
	Defrags           = "defrags_total"
	DefragTime        = "defrag_s_total"           // added when one ends
	Defragmenting     = "defragmenting"            // 1 while one is in progress
	SnapshotsReceived = "snapshots_received_total" // from a leader, by a node that fell too far behind
	StateBytes        = "state_bytes"
	LiveBytes         = "live_bytes" // the part of StateBytes that a defragmentation keeps
)

// The requests of all clients, on the node that received them. Of is their type, as the server names it.
const (
	Requests       = "requests_total"
	RequestTime    = "request_s_total"
	RequestLongest = "request_s_max"
	// Executions and ExecutionTime are the state machine's work, without any wait for Raft.
	Executions    = "executions_total"
	ExecutionTime = "execution_s_total"
	// Of these two, Of is the type and the error, such as "Put: ResourceExhausted".
	FailedRequests   = "failed_requests_total"   // through no fault of the request
	RejectedRequests = "rejected_requests_total" // as too large, or without permission
)

// The work that all clients cause, per node.
const (
	Reads               = "reads_total"
	ReadTime            = "read_s_total" // of executing them, without any wait for Raft
	ReadLongest         = "read_s_max"
	SlowReadIndexes     = "slow_read_indexes_total" // linearizable reads that the leader did not confirm in time
	ClientSentBytes     = "client_sent_bytes_total"
	ClientReceivedBytes = "client_received_bytes_total"
	Watchers            = "watchers"
	SlowWatchers        = "slow_watchers" // that are behind the current revision
	WatchEvents         = "watch_events_total"
	Keys                = "keys"
	ExpiredLeases       = "expired_leases_total"
)

// Disk, per node. Sync times include queueing, as the server experiences them.
const (
	Syncs            = "syncs_total"
	SyncTime         = "sync_s_total"
	SyncLongest      = "sync_s_max"
	SyncShortest     = "sync_s_min" // since the node started
	DiskBytes        = "disk_bytes_total"
	StateSyncs       = "state_syncs_total" // of the state machine's store, where they are counted apart
	StateTime        = "state_sync_s_total"
	StateSyncLongest = "state_sync_s_max"
	StalledSyncs     = "stalled_syncs_total" // that took a second or more
	SyncsWrites      = "syncs_writes"        // 1 if the node syncs before it acknowledges, where Syncs is unknown
)

// The block device under a node's log, with the work of everything else that uses it.
const (
	DeviceWrites    = "device_writes_total"
	DeviceWriteTime = "device_write_s_total"
	DeviceBytes     = "device_bytes_total"
	DeviceBusyTime  = "device_busy_s_total"
)

// Process, per node.
const (
	CPUTime           = "cpu_s_total"
	Cores             = "cores"                   // that the process may use, by affinity, quota and runtime
	BusyThreads       = "busy_threads"            // that ran for 90% of the time since the previous reading
	BusyThread        = "busy_thread"             // 1 in each reading in which the thread that Of names is among them
	DroppedDatagrams  = "dropped_datagrams_total" // by its UDP sockets, if it has any
	RunQueueTime      = "run_queue_s_total"
	Throttled         = "throttled_s_total"
	Paused            = "paused_s_total"   // stopped, frozen, or in a stop-the-world collection
	PauseLongest      = "pause_s_max"      // of the process, while stopped or frozen
	CollectionLongest = "collection_s_max" // of the stop-the-world phases
	Stolen            = "stolen_s_total"   // from all cores of its host, by the hypervisor; node 0 is the client's host
	// StallWait is the most that one of its threads waited for a core, or under a CPU quota, during
	// the longest stall that ended since the previous reading; 0 if there was none. A stall is a time
	// in which the first lane has requests outstanding and gets no reply, for 1.5 times its usual
	// latency and at least 2 ms more than it. Waits that ended before the observer looked are left
	// out, so it is a lower bound. For node 0, it is how long the observer itself took to look.
	StallWait      = "stall_wait_s_max"
	MemoryBytes    = "memory_bytes"
	StartTime      = "start_time_s"
	ReplyTime      = "reply_s_max"   // of a status request, which needs neither the disk nor a quorum; for node 0, the observer's own delay
	UsualReplyTime = "usual_reply_s" // the median of a reading's replies
)

// Network, from Node to Peer.
const (
	SendFailures   = "send_failures_total" // of Raft messages
	MinRTT         = "min_rtt_s"
	RTT            = "rtt_s" // smoothed, with queueing
	SentBytes      = "sent_bytes_total"
	ResentBytes    = "resent_bytes_total"
	UnsentBytes    = "unsent_bytes"
	InFlightBytes  = "in_flight_bytes"
	CwndBytes      = "cwnd_bytes"
	BusyTime       = "tcp_busy_s_total"
	ReceiveLimited = "rwnd_limited_s_total"
	BufferLimited  = "sndbuf_limited_s_total"
)

// OneIf is the value of a signal that is either true or false.
func OneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
