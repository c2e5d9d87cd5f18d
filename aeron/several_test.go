package aeron

import (
	"encoding/binary"
	"strings"
	"testing"

	"raftrig/loadgen"
	"raftrig/record"
)

// Each id of a lane is one of one session, and comes back as what it was. Of the
// leader one session speaks for all.
func TestSeveralSessions(t *testing.T) {
	for _, n := range []int{1, 2, 3, 8} {
		const slots = 8
		clock := &ticker{now: 1}
		ended := make([]int, slots)
		var events []record.Event
		c := newClient(loadgen.Wiring{Slots: slots, Size: testSize, Clock: clock,
			Complete: func(id uint32, _ loadgen.Completion) { ended[id]++ },
			Event:    func(e record.Event) { events = append(events, e) },
			Fail:     func(err error) { t.Error(err) },
		}, []string{"n1"}, defaultConnect)
		pass := func() {
			for range 3 {
				clock.now += tickOpen
				c.Wait(clock.now)
			}
		}
		links := make([]*fakeLink, n)
		for k := range links {
			links[k] = &fakeLink{channel: testChannel}
			c.join(links[k])
		}
		pass()
		for k, l := range links {
			h := l.to("n1").take(t, templateConnect)
			l.inbox = append(l.inbox, eventFrame(event{session: int64(70 + k), correlation: int64(binary.LittleEndian.Uint64(h.block))}, eventTimeoutBlock))
		}
		pass()
		if !c.Ready() || c.opening() > 0 || len(events) != 1 {
			t.Fatalf("%d sessions: %d are opening, events %v", n, c.opening(), events)
		}
		for id := range uint32(slots) {
			if !c.Submit(id, loadgen.Operation{}) {
				t.Errorf("%d sessions: id %d refused", n, id)
			}
		}
		for k, l := range links {
			sent := l.to("n1").sent
			if want := (slots - k + n - 1) / n; len(sent) != want {
				t.Errorf("%d sessions: %d requests in session %d, want %d", n, len(sent), k, want)
			}
			l.inbox = append(l.inbox, sent[1:]...)
		}
		pass()
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		for id, times := range ended {
			if times != 1 {
				t.Errorf("%d sessions: id %d ended %d times", n, id, times)
			}
		}
	}
}

// A cluster that gave the first session is up, so a slow second one does not end the run.
func TestFurtherSessionsMayBeSlow(t *testing.T) {
	r := newRig(t)
	r.open()
	r.client.join(&fakeLink{channel: testChannel})
	r.pass(2 * defaultConnect)
	if len(r.failed) > 0 {
		t.Fatal(r.failed)
	}
	r.pass(joinTimeout)
	if len(r.failed) != 1 || !strings.HasPrefix(r.failed[0].Error(), "no session within 30s") {
		t.Error(r.failed)
	}
}

// Many sessions have no more memory than one, as far as messages fit.
func TestTermOf(t *testing.T) {
	for _, x := range []struct {
		term, mtu, sessions int
		want                size
	}{
		{defaultTerm, defaultMTU, 1, 4 << 20}, {defaultTerm, defaultMTU, 2, 2 << 20}, {defaultTerm, defaultMTU, 100, 64 << 10},
		{minTerm, defaultMTU, 100, minTerm}, {defaultTerm, maxMTU, 100, 512 << 10},
	} {
		s := &system{term: size(x.term), mtu: newMTU()}
		s.mtu.bytes.Store(int64(x.mtu))
		if got := s.termOf(x.sessions); got != x.want {
			t.Errorf("%+v: %v", x, &got)
		}
	}
}
