package gateway

import (
	"context"
	"fmt"
	"sync"
	"time"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
)

const (
	// confirmTimeout bounds a confirmation: a leader that has lost its quorum may never
	// hear of it.
	confirmTimeout = time.Second
	// While confirmations are outstanding, the next begins confirmGap after the last. Waiting
	// for their end instead would add half a round trip to a read.
	confirmGap = time.Millisecond
	// maxConfirming covers a round trip of 256 ms.
	maxConfirming = 256
)

// reads wait for a confirmation. All that have come when one begins share it, from
// whichever client; those that come later wait for the next, for this one may be of a
// moment before them.
type reads struct {
	mu         sync.Mutex
	waiting    []question
	spare      []question
	confirming int
	began      time.Time // the last confirmation
	pacing     bool      // a goroutine waits for the end of the gap
}

type question struct {
	batch *batch
	id    uint32
	key   uint64
}

// read answers a message's reads, those that need a confirmation later.
func (s *Server) read(b *batch, asked []Proposal) {
	type queue struct {
		group *hosted
		level loadgen.Consistency
	}
	var local []question
	queues := make([]queue, 0, 8) // those that the message has added to
	for _, p := range asked {
		if len(p.Command) != kv.KeySize || p.read < gatewaypb.Read_READ_LINEARIZABLE || p.read > gatewaypb.Read_READ_VERIFY_LEADER {
			b.Done(p.ID, Rejected, fmt.Errorf("a read of level %d and %d bytes: expected a known level and a key of %d bytes", p.read, len(p.Command), kv.KeySize))
			continue
		}
		q := question{b, p.ID, kv.Key(p.Command)}
		if p.read == gatewaypb.Read_READ_LOCAL {
			local = append(local, q)
			continue
		}
		to := queue{s.groupOf(q.key), loadgen.Consistency(p.read - 1)}
		r := &to.group.reads[to.level]
		r.mu.Lock()
		r.waiting = append(r.waiting, q)
		r.mu.Unlock()
		if len(queues) == 0 || queues[len(queues)-1] != to {
			queues = append(queues, to)
		}
	}
	for _, q := range queues {
		s.dispatch(q.group, q.level)
	}
	s.answer(local)
}

// dispatch begins a confirmation for the reads that wait, now or after the gap.
func (s *Server) dispatch(g *hosted, level loadgen.Consistency) {
	r := &g.reads[level]
	r.mu.Lock()
	defer r.mu.Unlock()
	switch wait := confirmGap - time.Since(r.began); {
	case len(r.waiting) == 0 || r.confirming == maxConfirming:
	case r.confirming == 0 || wait <= 0:
		asked := r.waiting
		r.waiting, r.spare, r.began = r.spare, nil, time.Now()
		r.confirming++
		s.running.Go(func() { s.confirm(g, level, asked) })
	case !r.pacing:
		r.pacing = true
		s.running.Go(func() {
			time.Sleep(wait)
			r.mu.Lock()
			r.pacing = false
			r.mu.Unlock()
			s.dispatch(g, level)
		})
	}
}

// confirm has one confirmation made, and answers the reads that share it.
func (s *Server) confirm(g *hosted, level loadgen.Consistency, asked []question) {
	r := &g.reads[level]
	ctx, cancel := context.WithTimeout(s.serving, confirmTimeout)
	err := g.Confirm(ctx, level)
	cancel()
	if err == nil {
		s.answer(asked)
	} else {
		if s.leaders != nil { // as in groupSink.Done
			s.leaders.changes.Mark(loadgen.GroupOf(asked[0].key, len(s.groups)))
		}
		for _, q := range asked {
			q.batch.Done(q.id, Rejected, err)
		}
	}
	clear(asked) // do not keep the streams alive
	r.mu.Lock()
	r.spare = asked[:0]
	r.confirming--
	r.mu.Unlock()
	s.dispatch(g, level)
}

// answer questions with what the state machine holds now, all of one moment.
func (s *Server) answer(asked []question) {
	if len(asked) == 0 {
		return
	}
	keys, values := make([]uint64, len(asked)), make([][]byte, len(asked))
	for i, q := range asked {
		keys[i] = q.key
	}
	s.values(keys, values)
	for len(asked) > 0 {
		b, n := asked[0].batch, 1
		for n < len(asked) && asked[n].batch == b {
			n++
		}
		b.stream.mu.Lock()
		if b.ended(n) {
			next := b.stream.next
			for _, q := range asked[:n] {
				next.Read = append(next.Read, q.id)
			}
			next.Values = append(next.Values, values[:n]...)
		}
		b.stream.mu.Unlock()
		b.stream.wake()
		asked, values = asked[n:], values[n:]
	}
}

// values is kv.Machine.Values. Several groups have no common index.
func (s *Server) values(keys []uint64, values [][]byte) (applied uint64) {
	if s.leaders == nil {
		return s.opts.State.Values(keys, values)
	}
	for i, key := range keys {
		s.groupOf(key).State.Values(keys[i:i+1], values[i:i+1])
	}
	return 0
}

// Values implements the rpc of that name.
func (s *Server) Values(_ context.Context, req *gatewaypb.ValuesRequest) (*gatewaypb.ValuesResponse, error) {
	r := &gatewaypb.ValuesResponse{Values: make([][]byte, len(req.Keys))}
	r.Applied = s.values(req.Keys, r.Values)
	for i := 0; s.leaders != nil && i < len(s.groups); i++ {
		r.Applied += s.groups[i].State.Status().Applied
	}
	return r, nil
}

// Writes implements the rpc of that name.
func (s *Server) Writes(_ context.Context, req *gatewaypb.WritesRequest) (*gatewaypb.WritesResponse, error) {
	if s.leaders != nil {
		return s.groupWrites(req.First, req.Last)
	}
	r := new(gatewaypb.WritesResponse)
	r.Writes, r.Next, r.Floor, r.Twice = s.opts.State.Writes(req.First, req.Last)
	return r, nil
}
