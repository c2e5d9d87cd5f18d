package braft

import (
	"errors"
	"fmt"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// workload is the value of -workload. The default prints as the empty string, so that
// its records have the same identity as those from before the flag existed.
type workload string

const compareExchange workload = "compare-exchange"

func (w *workload) String() string { return string(*w) }

func (w *workload) Set(s string) error {
	switch s {
	case "", "exchange":
		*w = ""
	case string(compareExchange):
		*w = compareExchange
	default:
		return errors.New("expected exchange or compare-exchange")
	}
	return nil
}

func (w *workload) check(c loadgen.Config) error {
	if *w == compareExchange && c.Reads > 0 {
		return about.Option("WORKLOAD", loadgen.Usagef("WORKLOAD=compare-exchange has no reads: set READS=0"))
	}
	return nil
}

// chained is a group under the compare-exchange workload. It is no loadgen.Inspector,
// because chains ignore the operations' keys; they check themselves instead.
type chained struct {
	loadgen.System
	group *system
}

// declare returns the system with its capabilities.
func (c chained) declare() loadgen.System {
	return loadgen.Declare(c, loadgen.Capabilities{
		AnyThread:   true,
		IgnoresKeys: true,
		Membership:  loadgen.Membership{Reconfigurer: c.group},
	})
}

// Dial implements loadgen.System.
func (c chained) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	p := newProtocol(w, c.group.addrs, c.group.group)
	p.chains = make([]chain, w.Slots)
	return follow.Dial(w, c.group.addrs, p, options)
}

// chain is the sequence of compare-exchange requests of one slot, on a counter of its
// own. Each expects the value that the previous one returned and sets its own number.
type chain struct {
	value int64 // expected by the next request
	known bool  // a reply has confirmed value
	// first and last are the numbers of the requests sent since that reply. Any of them
	// may have been applied without an answer.
	first, last int64
}

// chainCounter is the counter of a slot. No other lane uses it.
func (p *protocol) chainCounter(id uint32) int64 {
	return counterOf(uint64(id)*uint64(max(p.w.Lanes, 1)) + uint64(p.w.Lane))
}

// sent notes a request that would set the counter to number.
func (c *chain) sent(number int64) {
	if c.first == 0 {
		c.first = number
	}
	c.last = number
}

// advance checks the reply to the last request and continues from the value in it. A
// mismatch is legitimate in the first reply, which finds what an earlier run left, and
// after a request whose outcome is unknown.
func (c *chain) advance(r *counter) error {
	was := *c
	*c = chain{value: r.new, known: true}
	switch {
	case r.success != (r.old == was.value), r.success && r.new != was.last, !r.success && r.new != r.old:
		return fmt.Errorf("wrong reply to compare_exchange(%d, %d): old value %d, new value %d, success %t", was.value, was.last, r.old, r.new, r.success)
	case r.success, !was.known, r.old >= was.first && r.old < was.last:
		return nil
	}
	return fmt.Errorf("the chain is broken: expected %d, found %d; an acknowledged write was lost, or another client writes this counter", was.value, r.old)
}

// linked ends compare-exchange id with the reply just decoded. A legitimate mismatch is
// acknowledged like a match: it was committed and applied.
func (p *protocol) linked(l *follow.Link, id uint32) {
	key := p.chainCounter(id)
	err := p.chains[id].advance(&p.counter)
	if p.counter.key != key {
		err = fmt.Errorf("the reply is for counter %d", p.counter.key)
	}
	var how loadgen.Completion
	if err != nil {
		p.w.Fail(fmt.Errorf("node %d, counter %d: %w", l.Node, key, err))
		how.Outcome = loadgen.Unknown
	}
	l.Done(id, how)
}
