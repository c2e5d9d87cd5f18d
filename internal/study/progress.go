package study

import (
	"os"

	"raftrig/internal/text/terminal"
	"raftrig/loadgen/report"
)

// Counter is a Strategy that can estimate its remaining runs, for the progress bar.
type Counter interface{ RunsLeft() int }

// show puts the plan's progress and its next job on the terminal.
func (p *Plan) show(job Job) {
	if !terminal.Live() {
		return
	}
	done, runs := 0, 0
	for _, s := range p.Subjects {
		done += len(s.Results)
	}
	if c, ok := p.Strategy.(Counter); ok {
		runs = done + max(1, c.RunsLeft())
	}
	terminal.Plan(job.Progress, done, runs)
}

// Failover returns the failover time of a crash run, which a terminal shows instead of its
// latency and SLO. It is empty for other runs, and for scripts, whose lines keep their form.
func Failover(r Result) string {
	if r.Run == nil || !terminal.Is(os.Stderr) {
		return ""
	}
	return report.Failover(r.Run)
}
