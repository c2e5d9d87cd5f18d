package loadgen

import (
	"context"
	"errors"
	"time"

	"raftrig/internal/results/membership"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/signals"
	"raftrig/record/history"
)

// Capabilities is all that a [System] can do beyond its four methods. Product.Open states it with
// [Declare]. Every field is optional, and docs/product-reference.md says what a run does without it.
type Capabilities struct {
	// AnyThread lets a lane call its Client from changing OS threads, which makes the lane more
	// punctual. It must be false if the client has thread-local state, as TLS in package sock has.
	AnyThread bool
	// IgnoresKeys means that writes choose their own keys, although the product is not Keyless.
	IgnoresKeys bool
	// PreVote is whether the nodes use pre-vote. If it is nil, they do unless their settings deny it.
	PreVote *bool
	// PrimingRequests returns how many requests of a size take a new cluster through its rare code
	// paths, such as that for a full buffer. A JIT compiler has to recompile when one is first taken.
	PrimingRequests func(size int) int64

	Safety      Safety
	Observation Observation
	Membership  Membership
	Leadership  Leadership
	Storage     Storage
}

// Safety is what a system offers to the safety check.
type Safety struct {
	Inspector Inspector
	Hasher    Hasher
	// WritesOfNodes is Inspector.Writes for several nodes, in their order, where that is faster than
	// one node after another. If it fails, each node is asked alone.
	WritesOfNodes func(ctx context.Context, nodes []int, first, last uint64) ([]AppliedWrites, error)
	// ArchiveWrites announces that the Inspector will be asked for the writes from first on, so that
	// a system which compacts its history during the run can remember them.
	ArchiveWrites func(first uint64)
	// InspectWorkload tells the Inspector which workload named the keys that it will be asked for.
	InspectWorkload func(name string, keys int64)
	// Audit prepares a check of watches and leases before the lanes are dialed. With probe it adds
	// requests to every node. It returns nil if the workload has nothing to check.
	Audit func(c Config, probe bool) (proof.Audit, error)
	// SelfTest tests the client once a node leads, so that its mistakes are not blamed on the servers.
	// It may write keys that no run uses.
	SelfTest func(ctx context.Context, c Config) error
	// FailedWriteRead is called if the value of a failed write was read. It returns a usage error if
	// the user, rather than the server, has claimed that such a write is not applied.
	FailedWriteRead func() error
	// Transcribe returns, for a bug report, an operation's request without its headers, and the value
	// that it wrote or read. level is that of a read, and size that of the value.
	Transcribe func(op history.Op, level Consistency, size int) (request, value string)
}

// Observation is what a system offers to the diagnosis.
type Observation struct {
	Poller Poller
	// Observe reads the servers' own metrics, as a signals.Source does.
	Observe func(ctx context.Context) (samples []signals.Sample, missing []string)
	// ObservesStatus means that Observe includes the nodes' Raft state, which is then not polled too.
	ObservesStatus bool
	// Survey reads the parts that are too many for Observe, such as streams.
	Survey signals.Survey
	// Ping sends a request that needs neither the disk nor a quorum. It returns the wait for the
	// reply, without the time to connect, or 0 if it could not ask.
	Ping func(ctx context.Context, node int) time.Duration
}

// Membership is how a system's members are checked and changed.
type Membership struct {
	Reconfigurer   Reconfigurer
	MemberSetter   MemberSetter
	NonVoterSetter NonVoterSetter
	// MaxVoters limits the voters, even during a change. 0 means no limit.
	MaxVoters int
	// ProbeMembers looks for evidence that the nodes are one cluster, where their status does not
	// show whom they follow. It may write keys that no run uses.
	ProbeMembers func(ctx context.Context, limit time.Duration) (membership.Report, error)
}

// Leadership is how a system's leaders are placed.
type Leadership struct {
	GroupTransferrer GroupTransferrer
	// Campaign makes a node start a new cluster's first election, and does not wait for the result.
	// The node must refuse if it is no founding voter, or if it has seen an election.
	Campaign func(ctx context.Context, node int) error
	// CampaignGroups is Campaign in some of several Raft groups. A group that refuses must not stop
	// the others. Calls for different nodes overlap.
	CampaignGroups func(ctx context.Context, node int, groups []int) error
	// RequestTransfer is TransferLeader for a known leader. It waits for no other node's status, so
	// it works for a target that is down. See [ErrNotSent].
	RequestTransfer func(ctx context.Context, leader, to int) error
}

// Storage is how a system's storage is budgeted and maintained.
type Storage struct {
	Reserver  Reserver
	LogGrower LogGrower
	// Compact discards the history of the keys.
	Compact func(ctx context.Context) error
	// Defragment rewrites a node's database to release unused space.
	Defragment func(ctx context.Context, node int) error
}

// ClientCapabilities is all that a lane's [Client] can do beyond its six methods. System.Dial
// states it with [DeclareClient].
type ClientCapabilities struct {
	// Library means that a client library sends the requests, as with package calls. The record says so.
	Library          bool
	Pinner           Pinner
	Connector        Connector
	GroupRouter      GroupRouter
	LeaderlessReader LeaderlessReader
}

// ErrNotSent is wrapped by a Leadership.RequestTransfer that failed before it could ask the leader.
var ErrNotSent = errors.New("the request was not sent")
