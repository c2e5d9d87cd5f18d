package modecheck

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// RunStall is the command stall. It implements [study.Func].
func RunStall(ctx context.Context, c *study.Command) (render.Result, error) {
	pause := time.Duration(c.Count(option.MS, 500, 1, 60_000)) * time.Millisecond
	rate, threads := c.Rate(option.RATE, 1000), c.Count(option.THREADS, 1, 1, math.MaxInt32)
	subject, err := c.Subject()
	if err != nil {
		return nil, err
	}
	options := subject.Options()
	if least := pause + Margin; options.Duration(option.MEASURE, study.ClientWindow) < least {
		return nil, option.About(option.MEASURE, exit.Usagef("%s: expected at least %v, with some seconds before and after the stall", option.MEASURE.Is(options.OrDefault(option.MEASURE)), least))
	}
	// Every request that is scheduled during the pause has to be sent. The client's own cap has room for
	// a second of them; this one has room for twice the pause.
	if pause > time.Second && !options.Has(option.MAX_INFLIGHT) {
		limit := max(1000, 2*int64(float64(rate)*(pause.Seconds()+1)))
		subject.Fix(spec.Run{Load: spec.Load{MaxInflight: spec.Is(limit)}})
	}
	runs := study.FixedGrid(
		study.Cell{Kind: "open", Load: spec.OpenLoop(rate), Pause: pause},
		study.Cell{Kind: "closed", Load: spec.ClosedLoop(threads), Pause: pause},
	)
	s := &stall{pair: pair{runs, subject}, pause: pause, failures: []string{}}
	return c.Execute(ctx, s.plan(s))
}

// stall pauses the leader under an open and under a closed loop.
type stall struct {
	pair
	pause    time.Duration
	runs     []pausedRun
	failures []string
	document render.Document
}

// pausedRun is a run in the result of stall.
type pausedRun struct {
	study.Brief
	Leader   int             `json:"leader"`
	PausedAt int             `json:"paused_at_s"`
	PausedMS float64         `json:"paused_ms"`
	MaxUS    float64         `json:"max_us"`
	Seconds  []record.Second `json:"seconds"`
}

func (s *stall) Add(r study.Result) bool {
	if !s.Grid.Add(r) {
		return false
	}
	if s.subject.Ended() {
		return true
	}
	around, failures, err := Stalled(r.Run, r.Paused, s.pause.Seconds())
	if err != nil {
		s.subject.End(err)
		return true
	}
	run := pausedRun{study.BriefOf(r.Row), r.Cluster.LeaderBefore, r.Paused, 1e3 * r.PausedS, LargestUS(r.Run), around}
	s.runs, s.failures = append(s.runs, run), append(s.failures, failures...)
	s.document = append(s.document, run.summary(r.Measured.OK), run.table())
	return true
}

func (r pausedRun) summary(answered int64) render.Lines {
	return render.Lines{fmt.Sprintf("%s loop: node %d, the leader, was paused for %.0f ms from second %d; maximum latency %.0f ms, %d answered",
		r.Mode, r.Leader, r.PausedMS, r.PausedAt, r.MaxUS/1e3, answered)}
}

func (r pausedRun) table() render.Table {
	table := render.Table{{"second", "sent/s", "answered/s", "max us", ""}}
	for _, x := range r.Seconds {
		longest, mark := "-", ""
		if x.OK > 0 {
			longest = fmt.Sprintf("%.0f", x.MaxUS)
		}
		if x.Second == r.PausedAt {
			mark = "<- paused"
		}
		table = append(table, []string{fmt.Sprint(x.Second), fmt.Sprint(x.Sent), fmt.Sprint(x.OK), longest, mark})
	}
	return table
}

func (s *stall) Report() (render.Result, error) {
	if s.subject.Ended() {
		return nil, study.ErrUnreported
	}
	var err error
	if len(s.failures) > 0 {
		err = errors.New(strings.Join(s.failures, "; "))
	}
	if err != nil {
		err = errors.Join(err, invalidRun(s.subject.Results, byPause))
	} else {
		err = judgeRuns(s.subject.Results, byPause, nil)
	}
	d := append(s.document, study.Servers(s.subject))
	if err == nil {
		d = append(d, render.Lines{"passes: the open loop kept sending and measured the pause; the closed loop stopped sending"})
	}
	return render.With(map[string]any{"passed": err == nil, "failures": s.failures, "pause_ms": s.pause.Milliseconds(), "runs": s.runs}, d), err
}
