package nats

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
)

// scriptedStreams gives a double several streams. The double's lock guards it.
type scriptedStreams struct {
	*double
	all       streams
	leaders   []int
	stalled   int      // the group whose publishes get no answer, or -1
	withheld  []func() // sends those answers
	mute      bool     // questions get no answer
	forwarded int      // publishes that came to another node than the leader
}

func newGroupRig(t *testing.T, groups, slots int, mute bool) (*scriptedStreams, *clienttest.Rig) {
	d, addrs := newDouble(t, 0)
	s := &scriptedStreams{double: d, all: streams(groups), stalled: -1, mute: mute}
	for group := range groups {
		s.leaders = append(s.leaders, 1+group%3)
	}
	d.do(func() { d.streams = s })
	return s, clienttest.NewRig(t, loadgen.Wiring{Slots: slots, Size: 64}, func(w loadgen.Wiring) (*groupClient, error) {
		sys := newSystem(new(access), addrs)
		sys.count.Store(int64(groups))
		c, err := sys.Dial(w)
		return loadgen.Underlying(c).(*groupClient), err
	})
}

func (s *scriptedStreams) published(node int, p *peer, to, reply string) {
	if group, _, ok := parseName(strings.TrimPrefix(to, "$JS.API.STREAM.INFO.")); ok {
		if s.asked++; !s.mute && s.leaders[group] != 0 {
			p.tell(reply, "", fmt.Sprintf(`{"cluster":{"leader":"n%d","leader_since":"%s"}}`, s.leaders[group], s.since.Format(time.RFC3339Nano)))
		}
		return
	}
	group, _ := digits([]byte(strings.TrimPrefix(to, subject+".")))
	ack := func() { p.tell(reply, "", fmt.Sprintf(`{"stream":%q,"seq":1}`, s.all.name(int(group)))) }
	switch {
	case s.leaders[group] == 0:
		p.tell(reply, "NATS/1.0 503\r\n\r\n", "")
	case int(group) == s.stalled:
		s.withheld = append(s.withheld, func() { ack(); p.out.Flush() })
	default:
		if s.leaders[group] != node {
			s.forwarded++
		}
		ack()
	}
}

func (s *scriptedStreams) elect(group, leader int) {
	s.do(func() {
		s.leaders[group] = leader
		name := s.all.name(group)
		for _, n := range s.nodes {
			for p := range n.conns {
				p.tell(advisories+name, "", fmt.Sprintf(`{"stream":%q,"leader":"n%d","timestamp":%q}`, name, leader, time.Now().Format(time.RFC3339Nano)))
				p.out.Flush()
			}
		}
	})
}

func (s *scriptedStreams) holds(f func() bool) func() bool {
	return func() (ok bool) {
		s.do(func() { ok = f() })
		return ok
	}
}

func TestPublishesGoToEachStreamsLeader(t *testing.T) {
	const groups = 4 * questionsAtOnce
	s, r := newGroupRig(t, groups, groups, true)
	r.Until("unanswered questions", s.holds(func() bool { return s.asked >= 3*questionsAtOnce }))
	s.do(func() { s.mute = false })
	r.Clock.Leap(askAgainAfter)
	r.Ready()
	r.All()
	r.Idle()
	r.WantEnds(groups, 0, 0)
	if !s.holds(func() bool { return s.forwarded == 0 })() {
		t.Error("a publish went to another node than its stream's leader")
	}
}

func TestLeaderlessStreamDelaysNoOther(t *testing.T) {
	s, r := newGroupRig(t, 4, 8, false)
	r.Ready()
	r.Until("all questions", s.holds(func() bool { return s.asked >= 3*4 }))
	s.do(func() { s.leaders[0] = 0 })
	r.All()
	router := r.Client.(loadgen.GroupRouter)
	r.Until("the other streams", func() bool { return r.Ends[loadgen.OK] == 6 && router.LeaderFor(0) == 0 })
	s.elect(0, 2)
	r.Until("the new leader", func() bool { return router.LeaderFor(0) != 0 })
	r.Idle()
	r.All()
	r.Idle()
	if r.Ends[loadgen.OK] < 14 || r.Ends[loadgen.Unknown] > 0 || !s.holds(func() bool { return s.forwarded == 0 })() {
		t.Errorf("ends %v, or a publish went to the former leader", r.Ends)
	}
}

// Groups 0 and 3 share node 1. Its connection stays, and a late answer ends no other publish.
func TestDroppedPublishEndsAlone(t *testing.T) {
	for name, lose := range map[string]func(*scriptedStreams, *clienttest.Rig){
		"silence": func(_ *scriptedStreams, r *clienttest.Rig) { r.Clock.Leap(follow.Patience) },
		"election": func(s *scriptedStreams, r *clienttest.Rig) {
			s.elect(0, 1)
			r.Until("the advisory", func() bool { return r.Client.(*groupClient).p.streams[0].reign == 1 })
			r.Clock.Leap(follow.Grace)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, r := newGroupRig(t, 4, 4, false)
			r.Ready()
			s.do(func() { s.stalled = 0 })
			r.All()
			r.Until("the other streams", func() bool { return r.InFlight == 1 })
			lose(s, r)
			r.Idle()
			r.WantEnds(3, 0, 1)
			// The slot is in use again when the late answer comes, and that precedes group 3's.
			r.Submit(0, 3)
			s.do(func() { s.withheld[0]() })
			r.Submit(3, 4)
			r.Until("the other streams", func() bool { return r.InFlight <= 1 })
			if r.Try(0) {
				t.Error("the late answer has ended the slot's next publish")
			}
			r.WantEnds(6, 0, 1)
			if slices.ContainsFunc(r.Events, func(e string) bool { return strings.Contains(e, "node 1") }) {
				t.Errorf("events: %q", r.Events)
			}
		})
	}
}
