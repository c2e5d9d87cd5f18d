package sweepcmd

import (
	"flag"
	"fmt"
	"io"
	"slices"

	"raftrig/record"
	"raftrig/sweep/engine"
	"raftrig/sweep/stats"
	"raftrig/sweep/zone"
)

// repeatVerb runs one load several times: how far runs differ, one cannot say.
func repeatVerb(e env, f *flag.FlagSet, args []string) error {
	repeats := f.Int("repeats", 5, "number of runs")
	asJSON := f.Bool("json", false, "print each run's record as a JSON document, and the table on standard error")
	eng, err := e.engine(f, args, true)
	if err != nil {
		return err
	}
	if *repeats < 1 || *repeats > maxRuns {
		return usagef("-repeats %d: expected 1 to %d", *repeats, maxRuns)
	}
	records := io.Discard
	if *asJSON {
		records, e.stdout = e.stdout, record.Printable(e.stderr)
	}
	var valid, all zone.Point
	done, err := eng.Run(e.ctx, func(done []engine.Result) (*engine.Point, error) {
		if n := len(done); n > 0 {
			row := done[n-1].Row
			fmt.Fprintf(e.stdout, "%2d  %s\n    %s\n", n, result(row), row.Record)
			if err := record.Print(records, done[n-1].Run); err != nil {
				return nil, err
			}
			all.Rows = append(all.Rows, row)
			if row.Invalid() == nil {
				valid.Rows = append(valid.Rows, row)
			}
		}
		left := *repeats - len(done)
		if left == 0 {
			return nil, nil
		}
		p := &engine.Point{Progress: fmt.Sprintf("run %d of %d, %s  ", len(done)+1, *repeats, eng.Ends(left))}
		if prefix := eng.Knob("HDR_OUT"); prefix != "" {
			p.Knobs = []string{fmt.Sprintf("HDR_OUT=%s-%d", prefix, len(done)+1)}
		}
		return p, nil
	})
	if len(all.Rows) == 0 {
		return err
	}
	head := fmt.Sprintf("%d VALID runs of %d", len(valid.Rows), len(done))
	if len(valid.Rows) == 0 {
		valid, head = all, fmt.Sprintf("%d INVALID runs", len(done))
	}
	rows := [][]string{{head, "median", "from..to"}}
	for _, c := range stats.Metrics {
		if v := valid.Values(c.Of); len(v) > 0 {
			rows = append(rows, append([]string{c.Name}, spread(v)...))
		}
	}
	fmt.Fprintln(e.stdout)
	if err := table(e.stdout, "text", rows); err != nil {
		return err
	}
	if err == nil && !slices.ContainsFunc(done, func(r engine.Result) bool { return !r.Missed() }) {
		return errMissed
	}
	if err == nil && valid.Rows[0].Invalid() != nil {
		return errInvalid
	}
	return err
}
