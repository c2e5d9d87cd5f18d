package emulator

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// errands is an agenda with one entry per thread.
type errands [3]atomic.Int64

func (e *errands) next() instant { return min(e[0].Load(), e[1].Load(), e[2].Load()) }

// Work that other threads add at any moment is done, although nothing else wakes the loop. The
// runtime's preemption would, so the loop here sleeps on after a signal.
func TestAlarmMissesNoWork(t *testing.T) {
	a, err := newAlarm()
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(a.timer)
	const each = 300
	var work errands
	var done [len(work)]chan struct{}
	for i := range work {
		work[i].Store(never)
		done[i] = make(chan struct{}, 1)
	}
	var threads sync.WaitGroup
	for i := range work {
		threads.Go(func() {
			random := rand.New(rand.NewPCG(uint64(i), 0))
			for range each {
				work[i].Store(now() + random.Int64N(200e3) - 50e3)
				a.notify(&work)
				<-done[i]
			}
		})
	}
	for left := each * len(work); left > 0; {
		if until := a.plan(never, &work); until == never {
			a.awaitTimer(t)
		} else if err := a.sleep([]unix.PollFd{a.pollFd()}, until); err != nil {
			t.Fatal(err)
		}
		for i := range work {
			if work[i].Load() <= now()+a.lead.Load() {
				work[i].Store(never)
				done[i] <- struct{}{}
				left--
			}
		}
	}
	threads.Wait()
}

// awaitTimer is sleep without a timeout and without interruptions.
func (a *alarm) awaitTimer(t *testing.T) {
	polled := []unix.PollFd{a.pollFd()}
	for {
		if ready, err := unix.Poll(polled, int(time.Minute.Milliseconds())); err == nil && ready == 0 {
			t.Fatal("the loop was not woken")
		} else if err == nil {
			_ = a.sleep(polled, 0)
			return
		}
	}
}
