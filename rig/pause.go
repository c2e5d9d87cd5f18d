package rig

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/system/wait"
)

// Pause suspends a node for d, and returns how long it was suspended. The node always resumes,
// also when ctx ends.
func (p *Product) Pause(ctx context.Context, node int, d time.Duration) (time.Duration, error) {
	p, err := p.With(fmt.Sprint("NODES=", node))
	if err != nil {
		return 0, err
	}
	a, err := p.assemble(ctx, "")
	if err != nil {
		return 0, err
	}
	if hooksOf(a.described.desc).changes("signal") {
		return p.pauseBySignals(ctx, d)
	}
	paused, err := a.cluster().selected().silent().Pause(ctx, d)
	if err != nil {
		return 0, err
	}
	return paused[0], nil
}

// pauseBySignals is for a Makefile that has its own signal. The pause includes that command's time.
func (p *Product) pauseBySignals(ctx context.Context, d time.Duration) (time.Duration, error) {
	signal := func(ctx context.Context, name string) error {
		var said Capture
		q, err := p.With("SIG=" + name)
		if err == nil {
			err = q.Do(ctx, said.Streams(nil), "signal")
		}
		if err != nil {
			return fmt.Errorf("signal SIG=%s: %w", name, said.Explain(err))
		}
		return nil
	}
	err := signal(ctx, "STOP")
	began := time.Now()
	if err == nil {
		wait.Sleep(ctx, d)
	}
	err = errors.Join(err, signal(context.WithoutCancel(ctx), "CONT"))
	return time.Since(began), err
}
