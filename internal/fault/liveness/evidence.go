package liveness

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// Evidence is what was done and seen in a fault run. Times count from its first instant.
type Evidence struct {
	// Timeout is the election timeout, and Transfer the time allowed for loading the state.
	Timeout, Transfer time.Duration
	NoPreVote         bool
	// Margin is by how much long round trips, slow syncs and APPLY can delay an election or a reply.
	Margin  time.Duration
	Durable string
	// AssumedTimeout means that Timeout was neither reported nor declared.
	AssumedTimeout bool
	// Unmodified means that the servers were not written for raftrig. They may change their voters by
	// themselves, and their status may lack the term and the index.
	Unmodified bool
	// Voters are those at the start.
	Voters []int
	// Steps are in the order in which they began.
	Steps []Step
	Polls map[int]Polls
	// Writes yields the load's writes in the order in which they ended. The load ran until End.
	Writes iter.Seq[Write]
	End    time.Duration
	// Groups is nil unless the cluster has several Raft groups. Each is then judged by itself.
	Groups      iter.Seq2[int, Group]
	whole       *Evidence // of which this is one group's; see load
	idlePeriods []Span    // of that group
	// Stalls are the periods in which the client did not run.
	Stalls []Span
	// CPU is empty for nodes on other hosts. Only then does BusyHost matter, which means that
	// some host had almost no idle CPU time.
	CPU      CPU
	BusyHost bool
	// Throttled means that a CPU quota held up a host, which some kernels leave out of CPU.
	Throttled bool
	// Refusing are the nodes that refused the connection of their last poll.
	Refusing NodeSet
	// SlowIO means that syncs to a real disk, or an emulated disk or network, may limit the cluster.
	SlowIO   bool
	Exits    []record.Exit
	Absences []Absence
	// Behind describes the nodes that the safety check found stuck or silent, after the last poll.
	Behind []string
}

// Span is a period of a run.
type Span struct{ From, To time.Duration }

// Forever is the end of a step that was never undone.
const Forever = time.Duration(1 << 60)

func (s Span) length() time.Duration { return s.To - s.From }

func (s Span) overlaps(o Span) bool { return s.From < o.To && o.From < s.To }

func (s Span) covers(o Span) bool { return s.From <= o.From && o.To <= s.To }

// Step is a step of the script, with its nodes resolved.
type Step struct {
	fault.Fault
	Line string
	// Span is when it may have been in force, and Certain when it certainly was.
	Span
	Certain Span
	// Added and Removed are the voters of a membership change; 0 is none.
	Added, Removed int
}

func (s Step) hits(node int) bool { return slices.Contains(s.Nodes, node) }

// between reports whether the step affects the link between two nodes. Node 0 is the client.
func (s Step) between(a, b int) bool {
	other := func(n int) bool { return len(s.Others) == 0 || slices.Contains(s.Others, n) }
	return s.Kind.OnNetwork() && a != b && (s.hits(a) && other(b) || s.hits(b) && other(a))
}

// disturbs reports whether the step affects a group of nodes, their links, or their client.
func (s Step) disturbs(group []int) bool {
	if s.Kind == fault.Transfer || s.Kind == fault.Return || s.Kind.ChangesMembers() || len(s.Nodes) == 0 {
		return true
	}
	if !s.Kind.OnNetwork() {
		return slices.ContainsFunc(group, s.hits)
	}
	return slices.ContainsFunc(group, func(a int) bool {
		return s.between(a, 0) || slices.ContainsFunc(group, func(b int) bool { return s.between(a, b) })
	})
}

// separates reports whether the step lets nothing pass between a node and a peer.
func (s Step) separates(node, peer int) bool {
	if s.Kind == fault.Cut {
		return s.Way == fault.Both && s.between(node, peer)
	}
	return s.hits(node) && (s.Kind.Kills() || s.Kind == fault.Pause)
}

// Write is one write of the load, from its scheduled time to its end.
type Write struct {
	Span
	Acknowledged bool
}

// Absence is a node that the run had to restart, or gave up on.
type Absence struct {
	Node int
	At   time.Duration
	Text string
	Log  []string
	// Hung means that it neither answered nor refused connections until it was restarted.
	Hung bool
}

// Poll is a node's reply to a status request. The state is of some instant in its Span.
type Poll struct {
	Span
	State
	// Applied grows with the requests that the node applies.
	Applied uint64
}

// State is the part of a Poll that rarely changes.
type State struct {
	// Responds means that the node reported its status, and Empty that it reported having lost its data.
	Responds, Empty bool
	Leads           bool
	Term            uint64
	// Voters is empty if the node reported none.
	Voters NodeSet
}

// Polls are those of one node, in order.
type Polls []Poll

const (
	// pollSpacing and maxPolls bound the memory of Polls, and cover the longest run.
	pollSpacing = 50 * time.Millisecond
	maxPolls    = 1 << 16
	// maxPollGap is the longest time between two polls in which a node is taken to have run.
	// One poll can wait 2 s for another node.
	maxPollGap = 2500 * time.Millisecond
)

// Add appends a poll, unless it closely follows one with the same state.
func (p *Polls) Add(x Poll) {
	if n := len(*p); n == 0 || n < maxPolls && (x.State != (*p)[n-1].State || x.From-(*p)[n-1].From >= pollSpacing) {
		*p = append(*p, x)
	}
}

// within returns the polls that lie wholly in a period.
func (p Polls) within(s Span) Polls {
	p = p[sort.Search(len(p), func(i int) bool { return p[i].From >= s.From }):]
	return p[:sort.Search(len(p), func(i int) bool { return p[i].To > s.To })]
}

// replies returns the polls that the node responded to.
func (p Polls) replies() Polls {
	return slices.DeleteFunc(slices.Clone(p), func(x Poll) bool { return !x.Responds })
}

// lastProgress returns when the node was last seen to have applied more, or 0.
func (p Polls) lastProgress() time.Duration {
	p = p.replies()
	for i := len(p) - 1; i > 0; i-- {
		if p[i].Applied > p[i-1].Applied {
			return p[i].To
		}
	}
	return 0
}

// bound is how long a running majority may take to serve, or a running node to make progress.
// With an unknown timeout it is the least that any timeout allows, so it can only support a pass.
func (e *Evidence) bound() time.Duration {
	slower := e.Transfer + (boundElections * e.Margin).Truncate(time.Second)
	if e.AssumedTimeout {
		return minBound + slower
	}
	return max(boundTimeouts*e.Timeout, minBound) + slower
}

// retried returns when, after the steps that ended by a time, the nodes have tried to reach
// each other again. TCP and the products back off exponentially, so that can take as long as
// the fault did.
func (e *Evidence) retried(nodes []int, by time.Duration) (at time.Duration) {
	var chain Span // of faults with no retry between them
	for _, s := range e.Steps {
		if s.To > by || !s.disturbs(nodes) {
			continue
		}
		if s.From >= at {
			chain = s.Span
		}
		chain.To = max(chain.To, s.To+s.Delay)
		at = chain.To + min(chain.length(), maxBackoff)
	}
	return at
}

// votersAt returns the voters after the membership changes that had completed by a time.
func (e *Evidence) votersAt(at time.Duration) []int {
	voters := slices.Clone(e.Voters)
	for _, s := range e.Steps {
		if s.To <= at {
			voters = slices.DeleteFunc(append(voters, s.Added), func(id int) bool { return id == 0 || id == s.Removed })
		}
	}
	return voters
}

// amnesia explains why a node may have forgotten its votes or entries before a time, or
// returns "". Raft then promises nothing, for any node.
func (e *Evidence) amnesia(before time.Duration) string {
	for _, s := range e.Steps {
		if s.From < before && (s.Kind.Kills() && e.Durable == record.Memory || s.Kind == fault.PowerOff && e.Durable != record.Synced) {
			return fmt.Sprintf("DURABLE=%s does not survive %q", e.Durable, s.Line)
		}
	}
	return ""
}

// damage explains why one of the nodes may refuse to work from some time before the given one,
// or returns "".
func (e *Evidence) damage(nodes []int, before time.Duration) string {
	for _, s := range e.Steps {
		if s.From < before && (s.Kind == fault.FillDisk || s.Kind == fault.Corrupt) && slices.ContainsFunc(nodes, s.hits) {
			return fmt.Sprintf("a node may stop after %q", s.Line)
		}
	}
	return e.amnesia(before)
}
