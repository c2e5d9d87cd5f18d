package safety

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const (
	// readSlots is how many reads are outstanding. Some clients need a connection for each.
	readSlots = 32
	// readRetry is the pause after a read that failed.
	readRetry = 20 * time.Millisecond
)

var errNoPinner = errors.New("the client cannot address a single node")

// reader reads keys after a run, through the product's own client.
type reader struct {
	client   loadgen.Client
	clock    loadgen.Clock
	now      func() int64 // the history's time
	patience time.Duration
	// number makes it write the keys instead, unless it is 0. Each attempt takes the next number.
	number uint64

	slots   [readSlots]history.Op
	free    []uint32
	answers []history.Op
	again   []uint32 // keys whose read has failed

	answeredAt, failedAt time.Time
	lastError            string
	err                  error // the client gave up
}

// newReader connects to a node, or to the leader if node is 0. The caller closes its client.
func (c *checker) newReader(level loadgen.Consistency, node int) (_ *reader, err error) {
	r := &reader{clock: loadgen.NewSystemClock(), patience: settleTimeout}
	r.now = func() int64 { return c.over + 1 + time.Since(c.began).Nanoseconds() }
	if c.thorough && node == 0 {
		r.patience = recoveryTimeout
	}
	for id := range uint32(readSlots) {
		r.free = append(r.free, id)
	}
	r.client, err = c.cluster.System.Dial(loadgen.Wiring{
		Lanes: 1, Slots: readSlots, Size: c.run.Knobs.Size, Keys: int64(c.barrierKey()) + 1,
		Consistency: level, Foreign: c.run.Cluster.Foreign, Clock: r.clock,
		Complete: r.completed,
		Event: func(e record.Event) {
			if e.Kind == record.Error {
				r.lastError = ": " + e.Text
			}
		},
		Fail: func(err error) { r.err = cmp.Or(r.err, err) },
	})
	if err != nil || node == 0 {
		return r, err
	}
	can, err := loadgen.ClientCapabilitiesOf(r.client)
	if can.Pinner == nil {
		_ = r.client.Close()
		return nil, cmp.Or(err, errNoPinner)
	}
	can.Pinner.Pin(node)
	return r, nil
}

// read reads the keys in order, and starts on no further key once budget has passed since the
// first answer. It repeats a read that fails, and returns an error with the answers so far if that
// does not help. The reader is of no use after an error.
func (r *reader) read(ctx context.Context, keys []uint32, budget time.Duration) ([]history.Op, error) {
	r.answers, r.answeredAt = nil, time.Now()
	for began := time.Now(); ; r.client.Wait(r.clock.Now() + int64(readRetry)) {
		if len(r.answers) == 0 {
			began = time.Now()
		} else if time.Since(began) > budget {
			keys = nil
		}
		switch left := len(keys) + len(r.again) + readSlots - len(r.free); {
		case r.err != nil || left == 0:
			return r.answers, r.err
		case ctx.Err() != nil:
			return r.answers, errors.New("interrupted")
		case time.Since(r.answeredAt) > r.patience || time.Since(began) > budget+r.patience:
			return r.answers, fmt.Errorf("%d of %d keys could not be read%s", left, left+len(r.answers), r.lastError)
		}
		r.submit(&keys)
		r.submit(&r.again)
		r.client.Flush()
	}
}

// submit takes keys from a queue while the client accepts them.
func (r *reader) submit(queue *[]uint32) {
	for len(*queue) > 0 && len(r.free) > 0 && time.Since(r.failedAt) >= readRetry && r.client.Ready() {
		// Submit may complete the request, so the slot is taken first.
		id, key := r.free[len(r.free)-1], (*queue)[0]
		r.free, r.slots[id] = r.free[:len(r.free)-1], history.Op{Call: r.now(), Key: key, Kind: history.Read}
		op := loadgen.Operation{Kind: loadgen.Read, Key: uint64(key)}
		if r.number > 0 {
			op.Kind, op.Number = loadgen.Write, r.number
			r.number++
		}
		if !r.client.Submit(id, op) {
			r.free = append(r.free, id)
			return
		}
		*queue = (*queue)[1:]
	}
}

func (r *reader) completed(id uint32, how loadgen.Completion) {
	op := r.slots[id]
	r.free = append(r.free, id)
	if how.Outcome != loadgen.OK {
		r.again, r.failedAt = append(r.again, op.Key), time.Now()
		return
	}
	op.Return, op.Value = r.now(), how.Value
	r.answers, r.answeredAt = append(r.answers, op), time.Now()
}
