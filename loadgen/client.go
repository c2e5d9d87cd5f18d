package loadgen

import (
	"strconv"

	"raftrig/internal/workload"
	"raftrig/record"
)

// Client is one lane's connection to a system under test. The lane calls
// every method from one goroutine, on one locked OS thread unless the System
// waives that with [Capabilities].AnyThread.
//
// Ids are slots, 0 to Wiring.Slots-1, so a client keeps the state of a request
// in arrays and allocates nothing on its path. Each id that Submit accepted
// completes exactly once, through Wiring.Complete; after that the lane may
// submit it again.
type Client interface {
	// Ready says whether a leader is known. While it is not, open mode drops
	// the requests that fall due and counts them; closed mode waits. The reads of
	// a LeaderlessReader go on.
	Ready() bool

	// Submit starts request id, which does op, and returns at once. False means
	// "not now" (back-pressure): the lane polls and tries again, and the wait is
	// charged to the request.
	Submit(id uint32, op Operation) bool

	// Flush sends what Submit buffered. The lane calls it after the last
	// request of an instant. It does not wait: what the socket does not take
	// now leaves with a later Poll.
	Flush()

	// Poll drives I/O without waiting and returns how many completions it
	// delivered.
	Poll() int

	// Wait is Poll that may block until I/O is ready or the lane's clock
	// reaches until (nanoseconds). It may return early.
	Wait(until int64) int

	// Close ends every outstanding id as Unknown and frees what the client
	// holds. Nothing completes after it.
	Close() error
}

// Connector is a Client that becomes ready once all of its connections to the leader are up.
// Opening thousands takes long on a busy host, so the rig waits for as long as their number grows.
type Connector interface {
	// Connections returns how many are up, and how many the client needs.
	Connections() (up, want int)
}

// LeaderlessReader is a Client whose reads can be served while it is not Ready.
type LeaderlessReader interface {
	// ReadsWithoutLeader reports whether Submit would now send a read to a node that needs no leader for it.
	ReadsWithoutLeader() bool
}

// Operation is what one request does. The rig decides it, the client encodes
// it.
type Operation struct {
	Kind Kind
	// Key that it is done to, below Wiring.Keys. It selects the Raft group, also with a product that is Keyless.
	Key uint64
	// Number of a write, which no other write has, nor one of another run. What a
	// write writes begins with it, 8 bytes little-endian, where Wiring.Size has
	// room for them. 0 for a read.
	Number uint64
	// Timed asks for Completion.Stages of a write, where the servers can tell.
	Timed bool
	// Verb refines Kind under a Wiring.Workload.
	Verb workload.Verb
}

// KeyPrefix begins the names of all keys that runs write, so that they lie apart
// from whatever else a cluster holds.
const KeyPrefix = "raftrig/"

// Name of the key, for systems whose keys are strings.
func (op Operation) Name() string { return KeyPrefix + strconv.FormatUint(op.Key, 10) }

// Kind of an operation.
type Kind uint8

const (
	// Write replaces what the key holds by Wiring.Size bytes.
	Write Kind = iota
	// Read tells what the key holds.
	Read
)

// Consistency is what a read promises.
type Consistency uint8

const (
	// Linearizable: the value is current at some time between request and answer,
	// whatever happens to nodes and clocks.
	Linearizable Consistency = iota
	// Lease: so it is as long as clocks run at the same speed.
	Lease
	// Local: the value has been current at some time.
	Local
	// VerifyLeader: the leader asks the others whether it still is, in a way that a
	// late answer can deceive.
	VerifyLeader
)

func (c Consistency) String() string {
	return [...]string{"linearizable", "lease", "local", "verify-leader"}[c]
}

// Completion is how a request ended.
type Completion struct {
	Outcome Outcome
	// Node is the one that answered a read. A client sets it if Wiring.ReadFrom is not FromLeader.
	Node uint8
	// Conflict means that a conditional write was answered, but wrote nothing and read Value.
	Conflict bool
	// At is when the reply had been read, in nanoseconds of Wiring.Clock.
	At int64
	// Value is the Number of the write whose value a read returned; 0 for none.
	Value uint64
	// Order is a write's place in the total order of all writes, from 1, where
	// the server tells it; else 0.
	Order uint64
	// Stages of a write that was acknowledged; nil where they are not known. They are
	// read before Complete returns.
	Stages *Stages
}

// Wiring is what a lane gives to its client: who it is, how many requests it
// may have outstanding, and where completions go.
type Wiring struct {
	// Lane is the lane's number, from 0, among those of all clients that share the run.
	Lane int
	// Lanes is how many lanes the run has.
	Lanes int
	// Slots bounds the ids: 0 to Slots-1.
	Slots int
	// Conns is how many connections to the leader the client spreads its requests
	// over; 0 leaves it to the client.
	Conns int
	// Size is the request's payload in bytes. With a mix of Sizes, which only a product with
	// MixedSizes gets, it is the largest one, and Value returns each write's payload.
	Size  int
	Sizes *record.SizeMix
	// Keys is how many different ones operations have; 0 with a product that is
	// Keyless.
	Keys int64
	// Workload is empty or one of the product's Workloads. Observer is set with it, except in a preload.
	Workload string
	Observer workload.Observer
	// Consistency of reads.
	Consistency Consistency
	// ReadFrom and Readers say which nodes serve reads. The leader stands in if none of them can.
	ReadFrom ReadFrom
	Readers  Readers
	// Foreign says that the cluster is somebody else's: runs have to write to the
	// same few places each time.
	Foreign bool
	// WarmupWrites asks the client to mark its writes as those of a JIT warm-up. It is set only if
	// every node has reported [JITStatus.WarmupWrites].
	WarmupWrites bool
	// Clock is the lane's clock. A completion's time is read from it right
	// after the read that delivered the reply.
	Clock Clock
	// Complete ends request id. It is called from within Poll, Wait, Submit,
	// Flush or Close, never from another goroutine.
	Complete func(id uint32, c Completion)
	// Event notes for the record what happened to a connection or the leader:
	// rare things. The lane sets AtS and Lane. It is called where Complete may
	// be.
	Event func(record.Event)
	// Fail ends the run, which is then a failure: a reply was wrong, or what
	// the client cannot do without is gone. The first error counts. It is
	// called where Complete may be; the lane goes on to use the client until
	// it calls Close. A UsageError means that the client is configured wrongly,
	// so that nothing in the run is held against the servers.
	Fail func(err error)

	reason *string // see Explain
}

// Outcome is how a request ended, as far as the client can know.
type Outcome uint8

const (
	// OK: acknowledged by the system.
	OK Outcome = iota
	// Failed: answered with an error, certainly not applied.
	Failed
	// Unknown: perhaps applied. The connection was lost, or the leader
	// stepped down with the request on its way.
	Unknown
)

func (o Outcome) String() string {
	switch o {
	case OK:
		return "ok"
	case Failed:
		return "failed"
	case Unknown:
		return "unknown"
	}
	return "invalid outcome"
}

// Clock tells the time in nanoseconds from an arbitrary origin; it never goes
// back.
type Clock interface {
	Now() int64
}
