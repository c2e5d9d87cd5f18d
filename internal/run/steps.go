package run

import (
	"fmt"
	"slices"
	"sync/atomic"

	"raftrig/internal/fault/faultrun"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/record"
)

// stepCosts shows on a terminal what each step of a script has cost, as soon as it is over. It
// reads only the per-second counts, so that it adds nothing to the request path.
type stepCosts struct {
	runner *faultrun.Run
	series []record.Second
	latest atomic.Pointer[[][]string]
	shown  int // rows
}

// second shows the table of the second before, because the script must not wait for a terminal.
func (c *stepCosts) second(s record.Second) {
	c.series = append(c.series, s)
	series := c.series
	c.runner.SoFar(func(steps []record.Fault) {
		table := stepTable(steps, series)
		c.latest.Store(&table)
	})
	if table := c.latest.Load(); table != nil && len(*table) != c.shown {
		c.shown = len(*table)
		terminal.RunPanel(render.Panel("This run so far, in seconds (safety is checked at its end):", *table))
	}
}

// stepTable has a row for each step that is over.
func stepTable(steps []record.Fault, series []record.Second) [][]string {
	seconds := func(s *float64) string {
		if s == nil {
			return "-"
		}
		return fmt.Sprintf("%.2f", *s)
	}
	table := [][]string{{"fault", "outage", "elected", "caught up"}}
	for i, f := range steps {
		end := f.CalmAtS
		follows := func(next record.Fault) bool { return f.UndoneAtS != nil && next.BegunAtS[0] >= f.UndoneAtS[1] }
		if j := slices.IndexFunc(steps[i:], follows); end == nil && j >= 0 {
			end = &steps[i+j].BegunAtS[0]
		}
		// The last step can begin before this one is undone, and then has the steady state after both.
		settles := func(next record.Fault) bool {
			return f.UndoneAtS != nil && next.CalmAtS != nil && *next.CalmAtS >= f.UndoneAtS[1]
		}
		if j := slices.IndexFunc(steps[i:], settles); end == nil && j >= 0 {
			end = steps[i+j].CalmAtS
		}
		if f.Err != "" {
			table = append(table, []string{f.Name(), "no figures", "-", "-"})
		} else if end != nil {
			table = append(table, []string{f.Name(), roughOutage(series, f.BegunAtS[0], *end), seconds(f.ElectedS), seconds(f.CaughtUpS)})
		}
	}
	return table
}

// roughOutage is the longest stretch of missing acknowledgements between two times. It is exact
// only to a second, because a backlog fills the second in which an outage ends.
func roughOutage(series []record.Second, from, to float64) string {
	var missing, longest float64
	for _, s := range series {
		switch {
		case s.Second < int(from) || s.Second >= int(to) || s.Offered == 0:
		case 10*s.OK < 9*s.Offered:
			missing += 1 - float64(s.OK)/float64(s.Offered)
			longest = max(longest, missing)
		default:
			missing = 0
		}
	}
	if longest < 0.5 {
		return "~0"
	}
	return fmt.Sprintf("~%.0f", longest+0.25) // the backlog hides that much on average
}
