package study

import (
	"context"
	"fmt"
	"io"
	"os"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render/terminal"
	"raftrig/internal/report/summary"
	"raftrig/internal/text/display"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// announce prepares the estimates, and prints what precedes the first run.
func (p *Plan) announce(ctx context.Context) {
	for _, s := range p.Subjects {
		s.plan = p
		if _, pending := p.nextOf(s); pending {
			s.timing = s.Timing(ctx, p.Cluster)
		}
	}
	text := p.Strategy.Progress(nil)
	if left := p.timeLeft(); text == "" && left > 0 && terminal.Is(os.Stderr) {
		fmt.Fprintln(p.Progress, "estimate:", Ends(left))
	}
	_, _ = io.WriteString(p.Progress, text)
}

// show puts the plan's results so far, its time and its next job on the terminal.
func (p *Plan) show(job Job) {
	if terminal.Live() {
		terminal.Forecast(job.Progress, p.timeLeft())
		terminal.PlanPanel(p.soFar())
	}
}

// keepSoFar leaves the results of an interrupted plan on the terminal.
func (p *Plan) keepSoFar() {
	if p.Journal != nil && terminal.Is(os.Stderr) {
		for _, line := range p.soFar().Lines {
			fmt.Fprintln(p.Progress, line)
		}
	}
}

// Failover returns the failover time of a crash run, which is shown instead of its latency and
// SLO. It is empty for other runs.
func Failover(r Result) string {
	if r.Run == nil {
		return ""
	}
	return summary.Failover(r.Run)
}

// Describe formats the result of a run as a line.
func Describe(row ladder.Row) string {
	text := fmt.Sprintf("%-7s achieved %.1f/s, p50 %s, p99 %s", row.Load(), row.Achieved, swept.Text(50, row), swept.Text(99, row))
	if row.Mode == record.OpenLoop {
		text += fmt.Sprintf(", drops %s, lag p99 %s", zone.Percent(row.DropShare()), display.Latency(row.LagP99US))
	}
	if served := swept.Served(row); served != "" {
		text += ", served only: " + served
	}
	if row.SLO != "" {
		text += ", SLO " + row.SLO
	}
	return text + ", " + row.Verdict
}
