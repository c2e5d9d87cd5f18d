package conform

import (
	"errors"
	"fmt"
	"slices"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
	"raftrig/record/requests"
)

// counts checks that f has the leader apply n writes, each in an entry of its own.
func (s *session) counts(n uint64, f func() error) error {
	// Writes that an earlier rule has left unanswered are applied before this one.
	if err := s.write(s.commands(1)...); err != nil {
		return err
	}
	before, err := s.status(s.leader)
	if err == nil {
		err = f()
	}
	if err != nil {
		return err
	}
	after, err := s.status(s.leader)
	switch {
	case err != nil:
		return err
	case after.Count != before.Count+n:
		return fmt.Errorf("%d writes moved count from %d to %d", n, before.Count, after.Count)
	case after.Applied < before.Applied+n:
		return fmt.Errorf("%d writes moved the applied index from %d to only %d", n, before.Applied, after.Applied)
	}
	return nil
}

func (s *session) checkEntries() error {
	return s.counts(200, func() error { return s.write(s.commands(200)...) })
}

func (s *session) checkAcknowledged(st *stream) error {
	key := s.newKey()
	if err := s.holds(s.leader, kv.Append(nil, key, nil)); err != nil {
		return fmt.Errorf("a missing key: %w", err)
	}
	for range 20 {
		c := s.command(key, 64)
		if err := st.write(c); err != nil {
			return err
		}
		if err := s.holds(s.leader, c); err != nil {
			return err
		}
	}
	return nil
}

// lists checks that a node has exactly these numbers from first to last.
func (s *session) lists(node int, first, last uint64, numbers []uint64, wantTwice uint64) error {
	got, twice, err := requests.Gather(first, func(from uint64) (requests.Page, error) {
		var r pb.WritesResponse
		err := s.call(node, frame.Writes, &pb.WritesRequest{First: from, Last: last}, &r)
		return requests.Page{Writes: r.Writes, Next: r.Next, Floor: r.Floor, Twice: r.Twice}, err
	})
	if err != nil {
		return err
	}
	if found := slices.Collect(got.Without(new(requests.Set), first, last)); !slices.Equal(found, numbers) {
		return fmt.Errorf("from %d to %d it lists %d numbers, which are not the %d written", first, last, len(found), len(numbers))
	}
	if twice != wantTwice {
		return fmt.Errorf("from %d to %d it reports twice=%d instead of %d", first, last, twice, wantTwice)
	}
	return nil
}

// writeNumbers applies a write with each of the numbers.
func (s *session) writeNumbers(st *stream, numbers []uint64) error {
	key := s.newKey()
	for part := range slices.Chunk(numbers, 512) {
		var commands [][]byte
		for _, n := range part {
			commands = append(commands, numbered(key, n))
		}
		if err := st.write(commands...); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) checkWrites(st *stream) error {
	const chunk = requests.ChunkBits
	first := s.newChunks(3)
	numbers := []uint64{first, first + 1, first + 9, first + 64, first + chunk - 1, first + 2*chunk + 5}
	if err := s.writeNumbers(st, append(slices.Clone(numbers), first+9)); err != nil {
		return err
	}
	if err := s.lists(s.leader, first, first+3*chunk-1, numbers, 1); err != nil {
		return err
	}
	return s.lists(s.leader, first+10, first+2*chunk+5, numbers[3:], 0)
}

// checkPages fills one chunk, and starts more than fit into a frame.
func (s *session) checkPages(st *stream) error {
	const chunk, chunks = requests.ChunkBits, frame.MaxMessage/(requests.ChunkBits/8) + 2
	first := s.newChunks(chunks)
	var numbers []uint64
	for i := range uint64(chunk) {
		numbers = append(numbers, first+i)
	}
	for i := uint64(1); i < chunks; i++ {
		numbers = append(numbers, first+i*chunk+i)
	}
	if err := s.writeNumbers(st, numbers); err != nil {
		return err
	}
	return s.lists(s.leader, first, first+chunks*chunk-1, numbers, 0)
}

func (s *session) checkReplicas() error {
	commands := s.commands(10)
	if err := s.write(commands...); err != nil {
		return err
	}
	return s.onAll(func(node int) error {
		leader, err := s.status(s.leader)
		if err != nil {
			return err
		}
		r, err := s.status(node)
		switch {
		case err != nil:
			return err
		case leader.Digest == s.initial.Digest:
			return errors.New("writes did not change the digest")
		case r.Applied != leader.Applied || r.Count != leader.Count || r.Digest != leader.Digest:
			return fmt.Errorf("node %d has index %d, count %d and digest %q; the leader has %d, %d and %q",
				node, r.Applied, r.Count, r.Digest, leader.Applied, leader.Count, leader.Digest)
		}
		return s.holds(node, commands...)
	})
}
