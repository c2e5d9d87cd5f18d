package safety

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// maxBarriers bounds the numbers of the barrier's writes, which follow those of the run.
	maxBarriers = 1 << 16
	// confirmations is how often in a row a node must lack the same writes. Once is not enough: it
	// can restart and replay its log between two reads of the barrier.
	confirmations = 3
)

// barrierKey is the key of the barrier, a marker that is written after the load. The log has it
// after every acknowledged write, so a node that shows it cannot be merely behind. No run with the
// same KEYS uses that key, and it is not part of the history.
func (c *checker) barrierKey() uint32 {
	return uint32(c.h.Keys + probeKeys(c.run.Knobs.Groups) + maxMarkers)
}

// suspect is a node that may have lost writes.
type suspect struct {
	name   string
	reader *reader
	keys   []uint32          // that it has not yet shown to be up to date
	lacks  map[uint32]uint64 // its outdated values
	times  int               // that it has returned those in a row, while it showed the barrier
}

// findLoss tells a loss from a lag in keys whose local reads were outdated on some node. It returns
// a failed property for a loss, and otherwise whether any node has been seen to hold them all.
func (c *checker) findLoss(ctx context.Context, w written, keys []uint32) (_ record.Property, lost uint64, caughtUp bool) {
	writer, err := c.newReader(loadgen.Local, 0)
	if err != nil {
		return record.Property{}, 0, false
	}
	defer writer.client.Close()
	writer.number = c.h.Last + 1
	suspects := c.suspects(ctx, keys)
	for _, s := range suspects {
		defer s.reader.client.Close()
	}
	var deadline time.Time
	for overtime := 0; len(suspects) > 0 && overtime < confirmations; {
		// It is written in each round, because such a server may lose the barrier too. A write that
		// got no reply serves as well, if it shows.
		if err == nil {
			_, err = writer.read(ctx, []uint32{c.barrierKey()}, shortBudget)
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(writer.patience)
		} else if time.Now().After(deadline) {
			overtime++
		}
		var open []*suspect
		for _, s := range suspects {
			switch err := c.reread(ctx, w, s); {
			case err != nil:
			case s.times == confirmations:
				p, lost := s.loss(w)
				return p, lost, false
			case len(s.keys) == 0:
				caughtUp = true
			default:
				open = append(open, s)
			}
		}
		if suspects = open; open != nil && !wait.Sleep(ctx, rereadEvery) {
			break
		}
	}
	return record.Property{}, 0, caughtUp
}

// suspects connects to each node that responds, or to the leader if the client cannot address nodes.
func (c *checker) suspects(ctx context.Context, keys []uint32) (all []*suspect) {
	add := func(name string, node int) error {
		r, err := c.newReader(loadgen.Local, node)
		if err == nil {
			all = append(all, &suspect{name: name, reader: r, keys: keys})
		}
		return err
	}
	for _, n := range c.cluster.Ask(ctx) {
		if n.Err == nil && errors.Is(add(fmt.Sprint("node ", n.Node), n.Node), errNoPinner) {
			_ = add("the leader", 0) // without it, the keys remain in doubt
			break
		}
	}
	return all
}

// reread reads a suspect's keys between two reads of the barrier. The first rules out a node that
// is behind, and the second one that has restarted since.
func (c *checker) reread(ctx context.Context, w written, s *suspect) error {
	times := s.times
	s.times = 0
	if shown, err := c.showsBarrier(ctx, s.reader); !shown {
		return err
	}
	failedAt := s.reader.failedAt
	answers, err := s.reader.read(ctx, s.keys, shortBudget)
	if err != nil {
		return err
	}
	if shown, err := c.showsBarrier(ctx, s.reader); !shown {
		return err
	}
	lacks := map[uint32]uint64{}
	for _, op := range answers {
		if n, certain := w.missing(op.Key, op.Value); n > 0 && certain && !c.ofLaterRun(op.Value) {
			lacks[op.Key] = op.Value
		}
	}
	s.keys = append(slices.Sorted(maps.Keys(lacks)), s.keys[len(answers):]...)
	if times > 0 { // a value that changes is being replayed
		maps.DeleteFunc(lacks, func(key uint32, value uint64) bool {
			was, ok := s.lacks[key]
			return !ok || was != value
		})
	}
	if s.lacks = lacks; len(lacks) > 0 && s.reader.failedAt.Equal(failedAt) { // a restart fails reads
		s.times = times + 1
	}
	return nil
}

func (c *checker) showsBarrier(ctx context.Context, r *reader) (bool, error) {
	answers, err := r.read(ctx, []uint32{c.barrierKey()}, shortBudget)
	return err == nil && answers[0].Value > c.h.Last && answers[0].Value <= c.h.Last+maxBarriers, err
}

func (s *suspect) loss(w written) (_ record.Property, lost uint64) {
	for key, value := range s.lacks {
		n, _ := w.missing(key, value)
		lost += n
	}
	text := fmt.Sprintf("%s shows a write that was sent after the load, but %d of %d keys lack their last acknowledged write there, first key %d: at least %d writes are lost",
		s.name, len(s.lacks), len(w.keys), slices.Min(slices.Collect(maps.Keys(s.lacks))), lost)
	return coded(failed(text), codeLost), lost
}
