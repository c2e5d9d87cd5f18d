package modecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/study"
	"raftrig/internal/text/display"
	"raftrig/record"
)

// RunAgree is the command agree. It implements [study.Func].
func RunAgree(ctx context.Context, c *study.Command) (render.Result, error) {
	threads := c.Count(option.THREADS, 28, 1, math.MaxInt32)
	subject, err := c.Subject()
	if err != nil {
		return nil, err
	}
	a := &agreement{threads: threads}
	a.pair = pair{study.NewGrid(a.cells), subject}
	return c.Execute(ctx, a.plan(a))
}

// agreement runs a closed loop, and then an open loop at the rate that this has achieved.
type agreement struct {
	pair
	threads int
}

func (a *agreement) cells(s *study.Subject) []study.Cell {
	closed := study.Cell{Kind: "closed", Load: spec.ClosedLoop(a.threads)}
	open := study.Cell{Kind: "open", Waiting: len(s.Results) == 0}
	if !open.Waiting {
		open.Load = spec.OpenLoop(int64(math.Round(s.Results[0].Row.Achieved)))
		if slo, _ := record.ParseSLO(s.Options().Text(option.SLO)); len(slo.Rates()) > 0 { // the closed loop has decided those
			open.Load.SLO.Set(slo.Latencies())
		}
	}
	return []study.Cell{closed, open}
}

func (a *agreement) Add(r study.Result) bool {
	if r.Kind == "closed" && r.Row.Achieved < 0.5 {
		a.subject.End(errors.New("the closed-loop run completed no requests, so there is nothing to compare"))
	}
	return a.Grid.Add(r)
}

func (a *agreement) Report() (render.Result, error) {
	if a.subject.Ended() {
		return nil, study.ErrUnreported
	}
	runs := a.subject.Results
	closed, open := runs[0], runs[1]
	value := map[string]any{"closed": study.BriefOf(closed.Row), "open": study.BriefOf(open.Row), "limit": AgreeLimit, "delta": nil, "agree": false}
	delta, meaning, err := Agree(closed.Run, open.Run)
	if err != nil {
		return render.With(value, nil), cmp.Or(invalidRun(runs, nil), err)
	}
	value["delta"], value["agree"] = delta, math.Abs(delta) <= AgreeLimit
	if math.Abs(delta) > AgreeLimit {
		err = fmt.Errorf("p50 differs by %+.1f %%, more than %g %%", 100*delta, 100*AgreeLimit)
	}
	figures := fmt.Sprintf("closed p50 %s @ %.0f/s   open p50 %s @ %.0f/s   delta %+.1f %%   lag p50 %s, max %s",
		swept.Text(50, closed.Row), closed.Row.Achieved, swept.Text(50, open.Row), open.Row.Achieved,
		100*delta, display.Latency(open.Row.LagP50US), display.Latency(open.Lag.MaxUS))
	d := render.Document{append(render.Lines{figures}, strings.Split(meaning, "\n")...), study.Servers(a.subject)}
	return render.With(value, d), judgeRuns(runs, nil, err)
}
