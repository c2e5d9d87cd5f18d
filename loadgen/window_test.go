package loadgen

import (
	"testing"
	"time"
)

// testWindow has its origin at 100 s, and is measured from 110 s to 115 s.
func testWindow() *window {
	w := newWindow(Config{Warmup: 10 * time.Second, Measure: 5 * time.Second, DrainTimeout: time.Second}, newHalt(nil))
	w.start(100 * second)
	return w
}

func TestWindowOpensOnceAtItsFirstInstant(t *testing.T) {
	w := testWindow()
	for _, step := range []struct {
		now   int64
		phase phase
		opens bool
	}{{110*second - 1, warmup, false}, {110 * second, measure, true}, {111 * second, measure, false}} {
		if phase, opens := w.phaseAt(step.now), w.open(step.now); phase != step.phase || opens != step.opens {
			t.Errorf("at %d: got phase %d and opening %t, want %d and %t", step.now, phase, opens, step.phase, step.opens)
		}
	}
}

func TestShorterWarmupKeepsTheWindowsLength(t *testing.T) {
	w := testWindow()
	w.halt.warmupSaved.Store(3 * second)
	if got, want := [4]int64{w.shortenWarmup(), w.shortenWarmup(), w.from, w.end()}, [4]int64{3 * second, 0, 107 * second, 112 * second}; got != want {
		t.Errorf("first shift, second shift, start and end: got %v, want %v", got, want)
	}
}

func TestWindowStoppedInTheWarmupNeverOpens(t *testing.T) {
	w := testWindow()
	w.halt.end(109*second, false)
	if got, want := [2]int64{w.end(), w.drainEnd(109 * second)}, [2]int64{109 * second, 110 * second}; got != want {
		t.Errorf("ends of the schedule and of the drain: got %v, want %v", got, want)
	}
	if got, want := [2]windowStage{w.close(), w.close()}, [2]windowStage{warmingUp, draining}; got != want {
		t.Errorf("stages before two closes: got %v, want %v", got, want)
	}
	if w.open(110 * second) {
		t.Error("the window opened during the drain")
	}
}

func TestSecondsCountFromTheOrigin(t *testing.T) {
	w := testWindow()
	if index := w.enterSecond(103*second + 1); index != 3 || w.secondEnd != 104*second {
		t.Errorf("got second %d until %d, want 3 until %d", index, w.secondEnd, 104*second)
	}
}
