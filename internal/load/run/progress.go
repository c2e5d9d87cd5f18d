package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"sync"
	"time"

	"raftrig/internal/text/terminal"
	"raftrig/loadgen"
	"raftrig/loadgen/report"
	"raftrig/record"
)

// What a step of a fault script typically takes beside its own time, for the progress bar.
const (
	usualMaking = time.Second
	usualCalm   = 6 * time.Second
)

// live reports each second of a run: to a terminal as a progress bar, elsewhere as a line. It
// runs on the reporter's goroutine, never on a lane.
type live struct {
	mu      sync.Mutex
	out     io.Writer
	product string
	knobs   record.Knobs
	json    bool // for programs, by record.Progress
	// estimateS is the likely length of a window that a script ends. knobs.MeasureS is then 0.
	estimateS float64
	// errors counts the failed, lost and dropped requests so far.
	errors   int64
	draining bool
}

func newLive(out io.Writer, product string, c loadgen.Config) *live {
	return &live{
		out: out, product: product,
		knobs: record.Knobs{Mode: c.Mode.String(), Threads: c.Threads, Rate: c.Rate, RampTo: offered(c).RampTo, WarmupS: c.Warmup.Seconds(), MeasureS: c.Measure.Seconds()},
	}
}

// follow notes that the script ends the window, at a time that is not known.
func (l *live) follow(s *script) {
	l.knobs.MeasureS, l.estimateS = 0, max(s.least, s.steps.Longest(usualMaking, usualCalm)).Seconds()
}

// begin shows the run before its first second has ended.
func (l *live) begin() { terminal.Show(l.status(0, nil)) }

func (l *live) second(s record.Second) {
	if s.Phase == "drain" && s.Sent+s.OK+s.Failed+s.Lost == 0 {
		return
	}
	line := report.LiveLine(l.product, l.knobs, s)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errors += s.Failed + s.Lost + s.Dropped
	shown := terminal.Live()
	if shown && !l.draining {
		terminal.Show(l.status(float64(s.Second+1), report.LiveFigures(s, l.errors)))
	}
	if l.json {
		l.progress(record.Progress{Line: line, Second: &s})
	} else if !shown {
		fmt.Fprintln(l.out, line)
	}
}

// status describes the run after that many seconds, with the figures of the last one.
func (l *live) status(seconds float64, figures []string) terminal.Status {
	k := l.knobs
	s := terminal.Status{Text: "measure", Done: seconds - k.WarmupS, Total: k.MeasureS, Figures: figures}
	switch {
	case seconds <= k.WarmupS && k.WarmupS > 0:
		s.Text, s.Done, s.Total = "warm-up", seconds, k.WarmupS
	case k.MeasureS == 0:
		s.Text, s.Total, s.Clock = "faults", max(l.estimateS, 1.1*s.Done), fmt.Sprintf("%.0fs", s.Done)
		return s
	}
	s.Clock = fmt.Sprintf("%.0f/%.0fs", math.Ceil(min(s.Done, s.Total)), math.Ceil(s.Total))
	return s
}

// drain shows that the window has closed.
func (l *live) drain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draining = true
	terminal.Step("drain: waiting for the last replies")
}

func (l *live) progress(p record.Progress) { _ = json.NewEncoder(l.out).Encode(p) }

// note prints a line of its own.
func (l *live) note(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fmt.Fprintf(l.out, "%s-client: %s\n", l.product, text)
}

// summaryFor selects the summary for a person or for a script. It reads the flags only when it prints.
func (c *command) summaryFor(out io.Writer) func(io.Writer, *record.Run) error {
	if !terminal.Is(out) {
		return report.Summary
	}
	return func(w io.Writer, r *record.Run) error {
		if f := c.flags.Lookup(fullSummaryFlag); f != nil && f.Value.String() == "true" {
			return report.TerminalSummary(w, r)
		}
		return report.ShortSummary(w, r)
	}
}
