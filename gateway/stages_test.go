package gateway

import (
	"errors"
	"io"
	"testing"
	"time"

	"raftrig/gateway/gatewaypb"
)

func TestStamps(t *testing.T) {
	var none *Stamps
	none.Reached(Writing, 7)
	s := new(Stamps)
	s.Reached(Writing, 7)
	if len(s.came[Writing]) > 0 {
		t.Error("stamps that nobody wants are kept")
	}
	s.wanted.Store(1)
	reached := func(stage Stage, last uint64) (at int64) {
		s.Reached(stage, last)
		at = s.came[stage][len(s.came[stage])-1].at
		for now() == at { // a coarse clock
		}
		return at
	}
	reached(Writing, 5)
	reached(Written, 5)
	writing, written := reached(Writing, 9), reached(Written, 9)
	reached(Committed, 6)
	committed := reached(Committed, 8)
	if at, ok := s.take(7); !ok || at != [...]int64{writing, written, committed} {
		t.Errorf("%v %t, want %d %d %d", at, ok, writing, written, committed)
	}
	if at, ok := s.take(9); ok {
		t.Errorf("entry 9 is not committed: %v", at)
	}
	// Another leader replaced entry 9 and had one more, before this one leads again.
	reached(Writing, 10)
	reached(Written, 10)
	writing, written = reached(Writing, 9), reached(Written, 9)
	committed = reached(Committed, 9)
	s.Reached(Committed, 9) // when the state machine gets it
	if at, ok := s.take(9); !ok || at != [...]int64{writing, written, committed} {
		t.Errorf("%v %t, want %d %d %d", at, ok, writing, written, committed)
	}
	for stage, came := range s.came {
		if len(came) != 1 {
			t.Errorf("%d stamps of stage %d are left", len(came), stage)
		}
	}
}

// followers is how long an entry waited for them.
func followers(t *testing.T, s *Stamps, entry uint64) time.Duration {
	t.Helper()
	at, ok := s.take(entry)
	if !ok {
		t.Fatalf("entry %d has no stamps", entry)
	}
	return time.Duration(at[Committed] - at[Written])
}

func writtenUpTo(last uint64) *Stamps {
	s := new(Stamps)
	s.wanted.Store(1)
	s.Reached(Writing, last)
	s.Reached(Written, last)
	return s
}

func TestABacklogOfTheStateMachineIsNoWaitForFollowers(t *testing.T) {
	s := writtenUpTo(4)
	// Entries 2 and 3 are each committed during the batch before. Entry 4 finds the state machine idle.
	for entry, committed := range []uint64{2, 3, 3, 4} {
		s.Reached(Committed, uint64(entry+1))
		time.Sleep(time.Millisecond)
		s.Queued(committed)
	}
	first := followers(t, s, 1)
	if second, third, fourth := followers(t, s, 2), followers(t, s, 3), followers(t, s, 4); second != first || third != first || fourth <= first {
		t.Errorf("the entries waited %v, %v, %v and %v for followers", first, second, third, fourth)
	}
}

func TestALoopThatAppliesDoesNotWaitForFollowers(t *testing.T) {
	s := writtenUpTo(2)
	s.Polled()
	s.applies.start(0)
	s.applies.stop(int64(time.Hour), 1)
	s.Polled()
	s.Reached(Committed, 1)
	if waited := followers(t, s, 1); waited > 0 {
		t.Errorf("an acknowledgement behind a batch waited %v for followers", waited)
	}
	s.Polled()
	s.Reached(Committed, 2)
	if waited := followers(t, s, 2); waited < 0 {
		t.Errorf("a later acknowledgement waited %v for followers", waited)
	}
}

// The server times the writes that it is asked to, however they end, and no others.
func TestServerTimesWrites(t *testing.T) {
	stamps, entry := new(Stamps), uint64(0)
	node := &serverScript{}
	node.propose = func(batch []Proposal, sink Sink) {
		for _, p := range batch {
			if timed := p.ID%2 == 0; (p.Timed != nil) != timed {
				t.Errorf("proposal %d: %+v", p.ID, p.Timed)
			}
			entry++
			stamps.Reached(Writing, entry)
			stamps.Reached(Written, entry)
			if p.ID != 4 {
				stamps.Reached(Committed, entry)
			}
			switch {
			case p.ID == 6:
				sink.Done(p.ID, Rejected, errors.New("not the leader"))
			case p.Timed == nil || p.ID == 8: // the adapter need not care
				sink.Done(p.ID, Applied, nil)
			default:
				p.Timed.Applied(entry)
			}
		}
	}
	f := newServerFixture(t, node, ServerOptions{Stamps: stamps})
	stream := f.open(t)
	serverRecv(t, stream)
	req := serverRequest(1, 10)
	for _, p := range req.Proposals {
		p.Timed = p.Id%2 == 0
	}
	begun := time.Now()
	serverSendAll(t, stream, req)
	stream.CloseSend()
	var ends gatewaypb.ProposeResponse
	for {
		r, err := stream.Recv()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		ends.Applied, ends.Rejected, ends.Timed = append(ends.Applied, r.Applied...), append(ends.Rejected, r.Rejected...), append(ends.Timed, r.Timed...)
	}
	took := uint64(time.Since(begun))
	// Where a stage is not known the write has ended as any other.
	if len(ends.Applied) != 7 || len(ends.Rejected) != 1 || len(ends.Timed) != 2 || ends.Timed[0].Id != 2 || ends.Timed[1].Id != 10 {
		t.Errorf("%v", &ends)
	}
	for _, x := range ends.Timed {
		if had := x.Queue + x.Disk + x.Followers + x.Apply; had == 0 || had > took || max(x.Queue, x.Disk, x.Followers, x.Apply) > took {
			t.Errorf("in %d ns it took %v", took, x)
		}
	}
	if n := stamps.wanted.Load(); n != 0 {
		t.Errorf("stamps are still wanted for %d messages", n)
	}
}
