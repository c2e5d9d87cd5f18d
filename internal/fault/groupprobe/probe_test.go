package groupprobe

import (
	"testing"
	"time"

	"raftrig/loadgen"
)

// slow is a cluster that answers only when a test says so.
type slow struct {
	loadgen.System
	loadgen.Client
	leader int
	held   []uint32
}

func (s *slow) Dial(loadgen.Wiring) (loadgen.Client, error) {
	return loadgen.DeclareClient(s, loadgen.ClientCapabilities{GroupRouter: s}), nil
}

func (s *slow) Close() error         { return nil }
func (s *slow) Ready() bool          { return true }
func (s *slow) LeaderFor(uint64) int { return s.leader }

func (s *slow) Submit(id uint32, _ loadgen.Operation) bool {
	s.held = append(s.held, id)
	return true
}

// Repeats of slow writes would multiply the load of a cluster that is already busy.
func TestOnlyLostWritesAreRepeatedEarly(t *testing.T) {
	c := &slow{leader: 1}
	p, err := New(c, loadgen.Config{Groups: 1000})
	if err != nil {
		t.Fatal(err)
	}
	var now time.Duration
	expect := func(when string, wait time.Duration, writes int) {
		t.Helper()
		c.held = nil
		for end := now + wait; now < end; now += Retry {
			p.write(0, now)
		}
		if len(c.held) != writes {
			t.Fatalf("%s: %d writes, want %d", when, len(c.held), writes)
		}
	}
	expect("slow", p.period+Retry, 2)
	c.leader = 0
	expect("no leader", time.Second, 0)
	c.leader = 2
	expect("a new leader", Retry, 1)
	p.completed(c.held[0], loadgen.Completion{Outcome: loadgen.Unknown})
	expect("a failure", time.Second, 1)
	c.leader = 3
	expect("another leader at once", time.Second, 1)
}

// Other requests must not wake an idle group before its outage has been measured.
func TestAnIdleGroupIsReservedUntilItIsServed(t *testing.T) {
	c := &slow{leader: 1}
	p, err := New(c, loadgen.Config{Groups: 2, ActiveGroups: 1})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		do       func()
		reserved bool
	}{
		{func() {}, true},
		{func() { p.Ask([]int{1}) }, true},
		{func() { p.write(1, 0) }, true},
		{func() { p.completed(c.held[0], loadgen.Completion{Outcome: loadgen.OK}) }, false},
		{p.Rest, true},
	} {
		if step.do(); p.Reserved(1) != step.reserved || p.Reserved(0) {
			t.Errorf("step %d: the idle group is reserved: %t, the active one: %t", i, p.Reserved(1), p.Reserved(0))
		}
	}
}
