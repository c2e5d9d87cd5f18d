package run

import (
	"context"
	"errors"
	"slices"
	"testing"

	"raftrig/loadgen"
)

// interruptible is a single node that logs each call, and interrupts the run during one of them.
// That call still succeeds.
type interruptible struct {
	loadgen.System
	during    string
	interrupt func()
	calls     []string
}

func (s *interruptible) call(name string) {
	s.calls = append(s.calls, name)
	if name == s.during {
		s.interrupt()
	}
}

func (s *interruptible) Status(context.Context) []loadgen.NodeStatus {
	s.call("status")
	return []loadgen.NodeStatus{{Node: 1, Leads: true, Leader: 1, Term: 1}}
}

func (s *interruptible) Reserve(context.Context, loadgen.Config) (string, error) {
	s.call("reserve")
	return "", nil
}

func (s *interruptible) Dial(loadgen.Wiring) (loadgen.Client, error) {
	s.call("dial")
	return nil, errors.New("no load is expected")
}

func (s *interruptible) Close() error {
	s.call("close")
	return nil
}

// A step that succeeds despite an interrupt must not be followed by one that uses the cluster.
func TestInterruptEndsThePreparation(t *testing.T) {
	for _, during := range []string{"open", "status", "reserve"} {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		sys := &interruptible{during: during, interrupt: interrupt}
		product := loadgen.Product{
			Name: "interruptible",
			Open: func(context.Context, []string) (loadgen.System, error) {
				sys.call("open")
				return loadgen.Declare(sys, loadgen.Capabilities{Storage: loadgen.Storage{Reserver: sys}}), nil
			},
			Purge: func(context.Context, loadgen.System) error {
				sys.call("purge")
				return nil
			},
		}
		o := parsed(t, product, []string{"-hosts", "127.0.0.11", "-preload", "-keys", "10", "-out", t.TempDir()})
		o.LockDir = t.TempDir()
		err := Run(ctx, o, func(Result) error { return errors.New("the run was reported") })
		if !errors.Is(err, ErrInterrupted) {
			t.Errorf("interrupted during %s: got error %v, want %v", during, err, ErrInterrupted)
		}
		got, want := sys.calls[slices.Index(sys.calls, during)+1:], []string{"close"}
		if !slices.Equal(got, want) {
			t.Errorf("calls after an interrupt during %s: got %q, want %q", during, got, want)
		}
	}
}

func TestCleanupsRunInReverseOrderDespiteAPanic(t *testing.T) {
	var got []string
	var cleanups cleanupStack
	cleanups.add(func() { got = append(got, "unlock") })
	cleanups.add(func() { panic("closing failed") })
	cleanups.add(func() { got = append(got, "remove the partial record") })
	defer func() {
		want := []string{"remove the partial record", "unlock"}
		if panicked := recover(); panicked == nil || !slices.Equal(got, want) {
			t.Errorf("got %q and panic %v, want %q and the panic", got, panicked, want)
		}
	}()
	cleanups.run()
}
