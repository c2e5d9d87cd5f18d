// Package optional lists everything that a product can do beyond [loadgen.System], and finds out
// which of it a given system does. No other code asserts a System's type.
//
// A lane's Client has three optional interfaces of its own: [loadgen.Pinner], [loadgen.Connector] and
// [loadgen.Library].
package optional

import (
	"context"
	"errors"
	"reflect"
	"time"

	"raftrig/internal/cluster/membership"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record/history"
)

// Interfaces are the optional interfaces of a System. A field is nil if the system does not
// implement it, and docs/product-reference.md says what happens then.
type Interfaces struct {
	// The safety check.
	Inspector         loadgen.Inspector
	Hasher            loadgen.Hasher
	Archiver          Archiver
	WorkloadInspector WorkloadInspector
	KeyIgnorer        KeyIgnorer
	Auditor           Auditor
	SelfTester        SelfTester
	Transcriber       Transcriber

	// The checks of membership and liveness.
	Prober   membership.Prober
	PreVoter PreVoter

	// Observation, for the diagnosis.
	Source         signals.Source
	StatusObserver StatusObserver
	Poller         loadgen.Poller
	Pinger         Pinger
	Surveyor       signals.Surveyor

	// Guards against a run that would fill the nodes' storage.
	Reserver  loadgen.Reserver
	LogGrower loadgen.LogGrower

	// The start of a new cluster, and the placement of its leaders.
	Campaigner       Campaigner
	GroupTransferrer loadgen.GroupTransferrer

	// Pacing and the JIT warm-up.
	ThreadAgnostic ThreadAgnostic
	Primer         Primer

	// Steps of a fault script, and clusters with spares or non-voters.
	Reconfigurer   loadgen.Reconfigurer
	VoterLimiter   loadgen.VoterLimiter
	MemberSetter   loadgen.MemberSetter
	NonVoterSetter loadgen.NonVoterSetter
	Transferrer    Transferrer
	Compacter      Compacter
	Defragmenter   Defragmenter
}

// Of returns the optional interfaces that system implements. It may be nil, and then has none.
func Of(system any) (found Interfaces) {
	if system == nil {
		return found
	}
	value := reflect.ValueOf(system)
	for _, field := range reflect.ValueOf(&found).Elem().Fields() {
		if value.Type().Implements(field.Type()) {
			field.Set(value)
		}
	}
	return found
}

// Archiver is an Inspector that can discard its history during a run, and then has to remember
// which writes it held.
type Archiver interface {
	// ArchiveWrites announces that Writes will be asked for the numbers from first on.
	ArchiveWrites(first uint64)
}

// WorkloadInspector is an Inspector whose key names depend on the workload.
type WorkloadInspector interface {
	// InspectWorkload describes the run whose keys Values will be asked for.
	InspectWorkload(name string, keys int64)
}

// KeyIgnorer has a workload whose writes choose their own keys, although the product is not Keyless.
type KeyIgnorer interface {
	IgnoresKeys()
}

// Auditor checks its own guarantees for watches and leases.
type Auditor interface {
	// Audit is called before the lanes are dialed. With probe it adds requests to every node.
	// It returns nil if the workload has nothing to check.
	Audit(c loadgen.Config, probe bool) (Audit, error)
}

// SelfTester can test its own client, so that a mistake there is not blamed on the servers.
type SelfTester interface {
	// SelfTest is called before a run, once a node leads. It may write keys that no run uses.
	SelfTest(ctx context.Context, c loadgen.Config) error
	// FailedWriteRead is called if the value of a failed write was read. It returns a usage error
	// if the user, rather than the server, has claimed that such a write is not applied.
	FailedWriteRead() error
}

// ThreadAgnostic can waive the promise that a lane's Client is always called on the same thread.
// Package lanethread explains why that makes the lane more punctual.
type ThreadAgnostic interface {
	// AnyThread must be false for a client with thread-local state, such as a TLS handshake of package sock.
	AnyThread() bool
}

// Primer has code that runs only once in many requests, such as for a full buffer. A JIT compiler
// omits a branch that was never taken, and has to compile again when it is.
type Primer interface {
	// PrimingRequests is how many requests of that size take a new cluster through all such code.
	PrimingRequests(size int) int64
}

// PreVoter declares whether its nodes use pre-vote, where their settings do not say so.
type PreVoter interface {
	PreVote() bool
}

// StatusObserver is a Source whose signals include the nodes' Raft state, so that their status
// need not be polled as well.
type StatusObserver interface {
	ObservesStatus()
}

// Pinger has a cheap request that needs neither the disk nor a quorum.
type Pinger interface {
	// Ping returns how long it waited for a node, without the time to connect; 0 if it could not ask.
	Ping(ctx context.Context, node int) time.Duration
}

// Campaigner can hold a new cluster's first election without waiting for a timeout.
type Campaigner interface {
	// Campaign makes a node start an election, and does not wait for the result. The node must
	// refuse if it is no founding voter, or if it has seen an election.
	Campaign(ctx context.Context, node int) error
}

// Transferrer can aim a leadership transfer at a node that does not respond.
type Transferrer interface {
	// RequestTransfer is TransferLeader for a known leader. It waits for no other node's status.
	RequestTransfer(ctx context.Context, leader, to int) error
}

// ErrNotSent is wrapped by a Transferrer that has failed before it could ask the leader.
var ErrNotSent = errors.New("the request was not sent")

// Compacter can discard the history of its keys.
type Compacter interface {
	Compact(ctx context.Context) error
}

// Defragmenter can rewrite a node's database to release unused space.
type Defragmenter interface {
	Defragment(ctx context.Context, node int) error
}

// Transcriber is a System that can show its requests in a bug report.
type Transcriber interface {
	// Transcribe returns an operation's request as it was sent, without headers, and the value that it
	// wrote or read. level is that of a read, and size that of the value.
	Transcribe(op history.Op, level loadgen.Consistency, size int) (request, value string)
}
