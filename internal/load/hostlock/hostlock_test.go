package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

// noteWriter delivers each write as a message.
type noteWriter chan string

func (w noteWriter) Write(b []byte) (int, error) { w <- string(b); return len(b), nil }

// waitingRun starts a first client in dir, and returns once it has reported that it waits.
func waitingRun(ctx context.Context, t *testing.T, dir string) <-chan error {
	t.Helper()
	notes, done := make(noteWriter), make(chan error, 1)
	go func() {
		unlock, err := (&command{lockDir: dir, stderr: notes, flags: new(flag.FlagSet)}).lockHost(ctx)
		if err == nil {
			unlock()
		}
		done <- err
	}()
	select {
	case note := <-notes:
		if want := fmt.Sprintf("waiting for another run on this host (pid %d)", os.Getpid()); !strings.Contains(note, want) {
			t.Fatalf("note %q, want %q", note, want)
		}
	case err := <-done:
		t.Fatalf("the run did not wait: %v", err)
	}
	return done
}

func TestLockWaitsForEveryJoinedClient(t *testing.T) {
	c := &command{lockDir: t.TempDir()}
	second, err := c.shareHost()
	if err != nil {
		t.Fatal(err)
	}
	done := waitingRun(t.Context(), t, c.lockDir)
	third, err := c.shareHost()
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

func TestLockInterruptedWaitHoldsNothing(t *testing.T) {
	c := &command{lockDir: t.TempDir()}
	unlock, err := c.lockHost(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	interrupted := waitingRun(ctx, t, c.lockDir)
	interrupt()
	if err := <-interrupted; !errors.Is(err, errInterrupted) {
		t.Errorf("got %v, want %v", err, errInterrupted)
	}
	next := waitingRun(t.Context(), t, c.lockDir)
	unlock()
	if err := <-next; err != nil {
		t.Error(err)
	}
}

// Two runs whose first clients are on each other's second host would deadlock if a joined
// client waited.
func TestLockJoinedClientNeverWaits(t *testing.T) {
	c := &command{lockDir: t.TempDir()}
	unlock, err := c.lockHost(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	want := fmt.Sprintf("another run is in progress on this host (pid %d)", os.Getpid())
	if _, err := c.shareHost(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestLockNamesTheHostsPID(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("run/proc", 0o755), os.Symlink("4711", "run/proc/self")); err != nil {
		t.Fatal(err)
	}
	c := &command{lockDir: "."}
	unlock, err := c.lockHost(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if _, err := c.shareHost(); err == nil || !strings.Contains(err.Error(), "(pid 4711)") {
		t.Errorf("got %v, want the ID outside the private fleet", err)
	}
}
