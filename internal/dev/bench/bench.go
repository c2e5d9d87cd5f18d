// Package bench is the feature table of make bench. It times each feature on a small and a large
// input, beside a floor or a peer. rows.go lists them.
//
// Commands run as a user's do: with the installed program, in a temporary working directory,
// on loopback. Builds are not timed.
package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
)

// Row is one feature on one input.
type Row struct {
	// Name is FEATURE/small or FEATURE/large.
	Name string
	// scene is the running cluster that the row requires, or nil.
	scene             *scene
	subject, baseline probe
}

// Select returns the rows that have one of the names, in the table's order; all without names.
func Select(names []string) ([]Row, error) {
	all := rows()
	var known []string
	for _, r := range all {
		known = append(known, r.names()...)
	}
	for _, name := range names {
		if slices.Contains(known, name) {
			continue
		}
		if near := typed.Nearest(name, known); near != "" {
			return nil, exit.Usagef("%q is not a row: did you mean %s?", name, near)
		}
		return nil, exit.Usagef("%q is not a row: bin/bench -list prints them", name)
	}
	return slices.DeleteFunc(all, func(r Row) bool {
		return len(names) > 0 && !slices.ContainsFunc(r.names(), func(name string) bool { return slices.Contains(names, name) })
	}), nil
}

// names are what selects the row: its feature, its size, both, or the whole table.
func (r Row) names() []string { return append(strings.Split(r.Name, "/"), r.Name, "features") }

// Commands returns the shell lines that the row runs.
func (r Row) Commands() []string {
	lines := []string{r.subject.line, r.baseline.line}
	if r.scene != nil {
		lines = append(lines, r.scene.line)
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// List describes rows without running them.
func List(rows []Row) render.Table {
	table := render.Table{{"row", "what is timed", "beside"}}
	for _, r := range rows {
		table = append(table, []string{r.Name, r.subject.describe(), r.baseline.describe()})
	}
	return table
}

// Programs are what is timed.
type Programs struct {
	// Checkout serves the rows of make and rig.Run.
	Checkout string
	// Prefix is an existing installation for the other rows. By default the checkout is installed.
	Prefix string
}

// Run measures rows. A row that fails does not end the table, but is an error
// afterwards. Each row is reported to progress at once. The table has all that was measured, also with an error.
func Run(ctx context.Context, programs Programs, rows []Row, rounds int, progress io.Writer) (table Table, err error) {
	w, err := newWorkspace(ctx, programs, progress)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.remove()) }()
	for i, row := range rows {
		fmt.Fprintf(progress, "%d/%d %s: ", i+1, len(rows), row.Name)
		began := time.Now()
		result := row.measure(ctx, w, rounds)
		if ctx.Err() != nil {
			fmt.Fprintln(progress)
			return table, errors.New("interrupted")
		}
		table = append(table, result)
		fmt.Fprintf(progress, "%v; the row took %.0f s\n", result, time.Since(began).Seconds())
	}
	return table, table.failures()
}

// measure alternates which side goes first.
func (r Row) measure(ctx context.Context, w *workspace, rounds int) Result {
	result := Result{Row: r.Name, Unit: r.subject.unit, Beside: r.baseline.name}
	for round := range rounds {
		var subject, baseline sample
		steps := []func() error{
			func() (err error) { subject, err = r.subject.take(ctx, w); return err },
			func() (err error) { baseline, err = r.baseline.take(ctx, w); return err },
		}
		if round%2 == 1 && !r.baseline.derived {
			slices.Reverse(steps)
		}
		err := w.enter(ctx, r.scene)
		for _, step := range steps {
			if err == nil {
				err = step()
			}
		}
		if err != nil {
			result.Failure = err.Error()
			break
		}
		result.Subject, result.Baseline = append(result.Subject, subject.value), append(result.Baseline, baseline.value)
		result.Runs = subject.runs
		if subject.invalid || baseline.invalid {
			result.Invalid++
		}
	}
	return result
}
