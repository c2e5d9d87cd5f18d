package run

import (
	"fmt"
	"math"
	"sync"
	"time"

	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/report/summary"
	"raftrig/internal/results"
	"raftrig/loadgen"
	"raftrig/record"
)

// progress reports each second of a run: to a terminal as a bar, and elsewhere as a line.
type progress struct {
	console *console
	knobs   record.Knobs
	// estimateS is the likely length of a window that a script ends. knobs.MeasureS is then 0.
	estimateS float64
	steps     *stepCosts // nil without a script or a terminal

	mu       sync.Mutex
	errors   int64 // failed, lost and dropped requests so far
	draining bool
	// unsettled is why the warm-up lasts longer than its minimum.
	unsettled string
}

// newProgress returns the progress of a load. s and f are nil in a run without faults.
func newProgress(console *console, load loadgen.Config, s *script, f *faults, cleanups *cleanupStack) *progress {
	p := &progress{console: console, knobs: knobs.Offered(load)}
	p.knobs.Mode, p.knobs.Threads, p.knobs.WarmupS, p.knobs.MeasureS = load.Mode.String(), load.Threads, load.Warmup.Seconds(), load.Measure.Seconds()
	p.knobs.Burst = load.Burst
	if s != nil {
		p.knobs.MeasureS, p.estimateS = 0, max(s.minWindow, s.steps.Usual()).Seconds()
		if terminal.Live() {
			p.steps = &stepCosts{runner: f.runner}
			cleanups.add(func() { terminal.RunPanel(terminal.Panel{}) })
		}
	}
	return p
}

func (p *progress) observer() observer {
	return observer{
		planned:       func(*record.Run) { terminal.Show(p.status(0, nil)) },
		second:        p.second,
		warmupExtends: p.extend,
		windowDue:     func(_ time.Time, warmup time.Duration) { p.extend(warmup, "") },
		windowCloses:  p.drain,
	}
}

func (p *progress) second(s record.Second) {
	if s.Phase == "drain" && s.Sent+s.OK+s.Failed+s.Lost == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	line := summary.LiveLine(p.console.product, p.knobs, s)
	p.errors += s.Failed + s.Lost + s.Dropped
	if p.steps != nil {
		p.steps.second(s)
	}
	hasBar := terminal.Live()
	if hasBar && !p.draining {
		terminal.Show(p.status(float64(s.Second+1), summary.LiveFigures(results.ShownSecond(s, p.knobs.Burst), p.errors)))
	}
	if p.console.json {
		p.console.progress(record.Progress{Line: line, Second: &s})
	} else if !hasBar {
		p.console.line(line)
	}
}

func (p *progress) extend(warmup time.Duration, why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.knobs.WarmupS, p.unsettled = warmup.Seconds(), why
}

// status describes the run after that many seconds, with the figures of the last one.
func (p *progress) status(seconds float64, figures []string) terminal.Status {
	k := p.knobs
	s := terminal.Status{Text: "measure", Done: seconds - k.WarmupS, Total: k.MeasureS, Figures: figures}
	switch {
	case seconds <= k.WarmupS && k.WarmupS > 0:
		s.Text, s.Done, s.Total = "warm-up", seconds, k.WarmupS
		if p.unsettled != "" {
			s.Figures = append(s.Figures, p.unsettled)
		}
	case k.MeasureS == 0:
		s.Text, s.Total, s.Clock = "faults", max(p.estimateS, 1.1*s.Done), fmt.Sprintf("%.0fs", s.Done)
		return s
	}
	s.Clock = fmt.Sprintf("%.0f/%.0fs", math.Ceil(min(s.Done, s.Total)), math.Ceil(s.Total))
	return s
}

// drain shows that the window has closed.
func (p *progress) drain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.draining = true
	terminal.Step("drain: waiting for the last replies")
}
