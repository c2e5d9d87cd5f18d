package hostlock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// waitingRun starts a first client in dir, and returns once it has reported that it waits.
func waitingRun(ctx context.Context, t *testing.T, dir string) <-chan error {
	t.Helper()
	notes, done := make(chan string), make(chan error, 1)
	go func() {
		unlock, err := Take(ctx, Request{Dir: dir, Note: func(note string) { notes <- note }})
		if err == nil {
			unlock()
		}
		done <- err
	}()
	select {
	case note := <-notes:
		if want := fmt.Sprintf("waiting for another run on this host (pid %d, hostlock.test, since 20", os.Getpid()); !strings.Contains(note, want) {
			t.Fatalf("note %q, want %q", note, want)
		}
	case err := <-done:
		t.Fatalf("the run did not wait: %v", err)
	}
	return done
}

func TestLockWaitsForEveryJoinedClient(t *testing.T) {
	dir := t.TempDir()
	second, err := Share(dir)
	if err != nil {
		t.Fatal(err)
	}
	done := waitingRun(t.Context(), t, dir)
	third, err := Share(dir)
	if err != nil {
		t.Fatalf("a waiting run kept out a client of the run that it waits for: %v", err)
	}
	second()
	select {
	case err := <-done:
		t.Fatalf("the run began beside a client: %v", err)
	default:
	}
	third()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestUntimedWorkAndMeasurementsWaitForEachOther(t *testing.T) {
	dir := t.TempDir()
	endMeasurement, err := Take(t.Context(), Request{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	waited := false
	endFirst, err := Take(t.Context(), Request{Dir: dir, Untimed: true, Note: func(string) { waited = true; endMeasurement() }})
	if err != nil || !waited {
		t.Fatalf("waited %t: %v", waited, err)
	}
	endSecond, err := Take(t.Context(), Request{Dir: dir, Untimed: true, Note: func(note string) { t.Fatal(note) }})
	if err != nil {
		t.Fatal(err)
	}
	endFirst()
	done := waitingRun(t.Context(), t, dir)
	endSecond()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestLockInterruptedWaitHoldsNothing(t *testing.T) {
	dir := t.TempDir()
	unlock, err := Take(t.Context(), Request{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	interrupted := waitingRun(ctx, t, dir)
	interrupt()
	if err := <-interrupted; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	next := waitingRun(t.Context(), t, dir)
	unlock()
	if err := <-next; err != nil {
		t.Error(err)
	}
}

// Two runs whose first clients are on each other's second host would deadlock if a joined
// client waited.
func TestLockJoinedClientNeverWaits(t *testing.T) {
	dir := t.TempDir()
	unlock, err := Take(t.Context(), Request{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	want := fmt.Sprintf("another run is in progress on this host (pid %d, hostlock.test, since 20", os.Getpid())
	if _, err := Share(dir); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestLockNamesTheHostsPID(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("run/proc", 0o755), os.Symlink("4711", "run/proc/self")); err != nil {
		t.Fatal(err)
	}
	dir := "."
	unlock, err := Take(t.Context(), Request{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if _, err := Share(dir); err == nil || !strings.Contains(err.Error(), "(pid 4711,") {
		t.Errorf("got %v, want the ID outside the private fleet", err)
	}
}

// The holder that came last may end first.
func TestLimitNamesOnlyLivingHolders(t *testing.T) {
	dir := t.TempDir()
	var unlocks []func()
	for _, command := range []string{"raftrig first", "raftrig second", "raftrig third"} {
		unlock, err := Take(t.Context(), Request{Dir: dir, Untimed: true, Command: command, Uses: []string{"what " + command + " uses"}})
		if err != nil {
			t.Fatal(err)
		}
		unlocks = append(unlocks, unlock)
	}
	unlocks[2]()
	for _, longest := range []time.Duration{0, time.Millisecond} {
		noted := false
		_, err := Take(t.Context(), Request{Dir: dir, Limit: Limit{true, longest}, Note: func(string) { noted = true }, BeforeWait: func(h Holders) error {
			if !h.MayUse("what raftrig second uses") || h.MayUse("what raftrig third uses") {
				t.Errorf("%#v", h)
			}
			return nil
		}})
		if text := fmt.Sprint(err); !errors.Is(err, ErrBusy) || noted != (longest > 0) || strings.Count(text, "pid ") != 2 || strings.Contains(text, "third") {
			t.Errorf("limit %v: noted %t, %v", longest, noted, err)
		}
	}
	unlocks[0]()
	unlocks[1]()
	unlock, err := Take(t.Context(), Request{Dir: dir, Note: func(string) {}}) // those that gave up hold nothing
	if err != nil {
		t.Fatal(err)
	}
	unlock()
}
