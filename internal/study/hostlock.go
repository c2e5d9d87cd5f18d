package study

import (
	"context"
	"fmt"

	"raftrig/internal/host/hostlock"
	"raftrig/internal/option"
	"raftrig/internal/study/engine"
)

// LockHost keeps a command that measures nothing and the host's measurements apart. It is for a command
// whose clients cannot, because they have temporary directories of their own. Call it after all checks.
func (c *Command) LockHost(ctx context.Context, s *Subject) (unlock func(), err error) {
	unlock, err = hostlock.Take(ctx, hostlock.Request{
		Untimed: true, Command: "raftrig " + s.Product + " " + c.Options.Command(), Limit: option.LockLimit(c.Options),
		Note: func(note string) { fmt.Fprintln(c.Progress, note) },
	})
	if err != nil && ctx.Err() != nil {
		err = engine.ErrInterrupted
	}
	return unlock, err
}
