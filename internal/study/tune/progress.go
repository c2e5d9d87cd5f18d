package tune

import (
	"cmp"
	"fmt"
	"strings"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
)

// stage names the place of a step in the search.
func (y *Strategy) stage(s step) string {
	switch s.phase {
	case racing:
		return fmt.Sprint("round ", max(1, s.number))
	case confirming:
		return fmt.Sprintf("confirmation %d of %d", s.number, y.confirmation.Pairs)
	case light:
		return "light load"
	}
	return "leader crash"
}

// Progress implements study.Strategy.
func (y *Strategy) Progress(last *study.Result) string {
	if last == nil {
		if y.pending() == nil {
			return ""
		}
		var names []string
		for _, s := range y.Settings {
			names = append(names, strings.TrimPrefix(s.Name(), option.ServerEnv))
		}
		return fmt.Sprintf("goal: %v; settings: %s; runs done: %d; at most about %v left\n", y.goal, strings.Join(names, ", "), len(y.trials), y.subject.TimeLeft())
	}
	t := y.trials[len(y.trials)-1]
	text := "skipped: " + t.Failure
	switch {
	case t.Failure != "":
	case t.phase == crashing:
		text = t.Row.Verdict
	case t.phase == light:
		text = fmt.Sprintf("p50 %s ms, %s", effect.Number(t.Row.P50US/1e3), t.Row.Verdict)
	default:
		text = y.goalCell(y.goal.figure(t.Run)).String() + ", " + t.Row.Verdict
	}
	return fmt.Sprintf("%s: %s: %s\n", y.stage(t.step), y.label(t.candidate), text)
}

// SoFar implements study.Previewer.
func (y *Strategy) SoFar() table.Table {
	t := table.Table{Header: []string{"candidate", "runs", "median in the race"}}
	for _, c := range y.candidates() {
		median := table.Unknown()
		if len(c.Figures) > 0 {
			median = y.goalCell(c.Figures...)
		}
		t.Add([]string{cmp.Or(strings.Join(c.Changes, " "), "start"), fmt.Sprint(len(c.Figures) + c.Overloaded)}, median)
	}
	return t
}

// goalCell has the median of some samples of the goal, as in "p99 1.20 ms".
func (y *Strategy) goalCell(samples ...float64) table.Cell {
	unit := tuning.Unit(y.goal.String())
	f := table.Figure{Key: table.KeyOf(y.goal.heading()), Unit: table.Unit(unit), Format: effect.NumberFormat.Suffixed(" " + unit)}
	if y.goal.maximizes() {
		return table.Cell{f.Samples(samples)}
	}
	return table.Cell{table.Text(y.goal.String() + " "), f.Samples(samples)}
}
