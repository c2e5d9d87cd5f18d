package preload

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
)

// store answers each write at the next Wait, in virtual time.
type store struct {
	loadgen.Client
	w       loadgen.Wiring
	outcome func(n int) loadgen.Outcome // of the n-th write
	sent    map[uint32]loadgen.Operation
	numbers map[uint64]bool
	acked   map[uint64]int // by key
	calls   int
}

func (s *store) dial(w loadgen.Wiring) (loadgen.Client, error) {
	s.w, s.sent, s.numbers, s.acked = w, map[uint32]loadgen.Operation{}, map[uint64]bool{}, map[uint64]int{}
	return s, nil
}

func (s *store) Ready() bool  { return true }
func (s *store) Flush()       {}
func (s *store) Close() error { return nil }

func (s *store) Submit(id uint32, op loadgen.Operation) bool {
	if s.calls++; s.calls%100 == 0 {
		return false // back-pressure
	}
	if _, busy := s.sent[id]; busy || s.numbers[op.Number] {
		panic("a slot or a write number was reused")
	}
	s.sent[id], s.numbers[op.Number] = op, true
	return true
}

func (s *store) Wait(until int64) int {
	time.Sleep(time.Duration(until - s.w.Clock.Now()))
	for id, op := range s.sent {
		outcome := s.outcome(int(op.Number))
		if outcome == loadgen.OK {
			s.acked[op.Key]++
		}
		s.w.Complete(id, loadgen.Completion{Outcome: outcome})
	}
	clear(s.sent)
	return 0
}

// Every key is acknowledged once, although a third of the writes fail and a third are lost.
func TestEveryKeyIsWritten(t *testing.T) {
	for _, keys := range []int64{1, 5000} {
		synctest.Test(t, func(t *testing.T) {
			s := &store{outcome: func(n int) loadgen.Outcome { return loadgen.Outcome(n % 3) }}
			reports := 0
			err := Run(t.Context(), s.dial, loadgen.Config{Keys: keys, Size: 64}, Gentle, func(int64) { reports++ })
			if err != nil || int64(len(s.acked)) != keys || keys > 1 && reports == 0 {
				t.Fatalf("%v: %d of %d keys, %d reports", err, len(s.acked), keys, reports)
			}
			for key := range uint64(keys) {
				if s.acked[key] != 1 {
					t.Fatalf("key %d was acknowledged %d times", key, s.acked[key])
				}
			}
		})
	}
}

func TestFullClusterAndInterrupt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{outcome: func(n int) loadgen.Outcome { return loadgen.Outcome(min(n/51, 1)) }}
		c := loadgen.Config{Keys: 1000, Size: 1 << 20}
		if err := Run(t.Context(), s.dial, c, Gentle, func(int64) {}); err == nil || !strings.Contains(err.Error(), "after 50 of 1000 keys") || s.w.Slots > 8 {
			t.Errorf("%v, with %d slots", err, s.w.Slots)
		}
		ctx, cancel := context.WithCancel(t.Context())
		if err := Run(ctx, s.dial, c, Gentle, func(int64) { cancel() }); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		cancel()
	})
}
