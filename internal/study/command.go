package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/study/engine"
	"raftrig/rig"
)

// Func carries out a command that makes several runs.
type Func func(context.Context, *Command) (render.Result, error)

// Command is one invocation of a [Func].
type Command struct {
	// Options are those of the command that Options.Command names.
	Options   option.Set
	Workspace rig.Workspace
	// Product is nil for a command that compares PRODUCTS.
	Product *rig.Product
	// Knobs are the options of every run, as NAME=value.
	Knobs []string
	// Progress receives progress and notes. The result is not written to it.
	Progress io.Writer
	// Again signals the second Ctrl-C. It may be nil.
	Again <-chan struct{}
	// Executor is OnFleet, except in tests.
	Executor func(*engine.Engine) Executor
	// Check makes the command only validate its options. It builds, starts and writes nothing.
	Check bool
	// Estimate is set under Check by a command that is run once per product. It is 0 if unknown.
	Estimate time.Duration

	// invalid is the error of the first option that could not be read.
	invalid error
	plan    *Plan
}

// ErrChecked ends a command under Check, where it would first use a product.
var ErrChecked = errors.New("the options are valid")

// Quick reports whether the command is to answer sooner.
func (c *Command) Quick() bool { return c.Options.On(option.QUICK) }

// Name is that of the plan's files. A quick plan shares none with the full one.
func (c *Command) Name() string {
	return c.FullName() + Default(c, "", option.QuickSuffix)
}

// FullName is the Name without QUICK.
func (c *Command) FullName() string { return cmp.Or(c.Options.Text(option.NAME), c.Options.Command()) }

// Path returns that of a file in the workspace. It is relative if raftrig works there, as users know it.
func (c *Command) Path(elements ...string) string {
	path := filepath.Join(elements...)
	if here, _ := os.Getwd(); here == c.Workspace.Root || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(c.Workspace.Root, path)
}

// Notef prints a remark on how the command proceeds.
func (c *Command) Notef(format string, args ...any) {
	fmt.Fprintf(c.Progress, "note: "+format+"\n", args...)
}

// Execute runs a plan with the command's settings, or under Check validates it.
func (c *Command) Execute(ctx context.Context, p *Plan) (render.Result, error) {
	if c.invalid != nil {
		return nil, c.invalid
	}
	if c.Check {
		return nil, p.Check()
	}
	p.Progress, p.Quick, c.plan = c.Progress, c.Quick(), p
	return p.Execute(ctx)
}

// Unstarted reports whether the command has ended before it executed a plan.
func (c *Command) Unstarted() bool { return c.plan == nil }

// Close is [Plan.Close] for the plan that the command has executed, if any.
func (c *Command) Close(shown bool) error {
	if c.plan == nil {
		return nil
	}
	return c.plan.Close(shown)
}

// Shorten sets the windows of a quick plan's only subject, unless the user has. Servers that
// start slowly keep their warm-up, because a WARMUP would turn off the wait for their compilers.
func (c *Command) Shorten(ctx context.Context, s *Subject, warmup, measure time.Duration) {
	if !c.Quick() {
		return
	}
	if cold, err := s.Cold(ctx); !s.Options().Has(option.WARMUP) && (err != nil || cold <= time.Second) { // a Makefile need not declare COLD
		s.Fix(spec.Run{Load: spec.Load{Warmup: spec.Is(warmup)}})
		s.shortened = true
	}
	if !s.Options().Has(option.MEASURE) {
		s.Fix(spec.Run{Load: spec.Load{Measure: spec.Is(measure)}})
	}
}

// ShorterWindow says what a subject's runs leave out of the default window, or returns "".
func ShorterWindow(s *Subject, run string) string {
	window := s.Options().Duration(option.MEASURE, ClientWindow)
	if window >= ClientWindow {
		return ""
	}
	return fmt.Sprintf("%v of each %s's %v, and so rare stalls such as snapshots", ClientWindow-window, run, ClientWindow)
}
