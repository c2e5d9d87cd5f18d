package operations

import (
	"strings"
	"testing"

	"raftrig/internal/fault"
	"raftrig/internal/render"
	"raftrig/record"
)

func TestScriptsParse(t *testing.T) {
	for _, o := range All {
		for _, nodes := range []int{3, 5} {
			steps, err := fault.Parse(o.script(nodes).String(), nodes)
			if err != nil || (steps.Spares() == 1) != o.replaces() || o == RollingRestart && len(steps) != nodes {
				t.Errorf("%s on %d nodes: %v, %v", o, nodes, steps, err)
			}
		}
	}
}

// An operation that did not finish must not show a time, however much of it was done.
func TestSummarize(t *testing.T) {
	restart := func(id string, at float64) record.Fault {
		return record.Fault{Line: "calm restart " + id, BegunAtS: [2]float64{at, at + 1}, UndoneAtS: &[2]float64{at + 1, at + 2}, CaughtUpS: new(2.0), OutageS: at / 100, P99BeforeUS: 1000, P99DuringUS: at * 1000}
	}
	rolling := func(run *record.Run) {
		run.Script, run.Faults = RollingRestart.script(2).String(), []record.Fault{restart("1", 20), restart("2", 10)}
	}
	replace := func(run *record.Run) {
		run.Script = ReplaceLeader.script(3).String()
		run.Faults = []record.Fault{{Membership: &record.Membership{RedundantS: new(7.0), ReceivedBytes: 300 << 20, ReceivedBy: record.BySockets}, SnapshotsInstalled: 1, OutageS: 2}}
	}
	for want, c := range map[string]struct {
		Operation
		change func(*record.Run)
	}{
		"5k|6.0 s|0.20 s|1.0 ms|20.0 ms|0|-": {RollingRestart, rolling},
		"never|0.20 s.*ended before":         {RollingRestart, func(r *record.Run) { rolling(r); r.Faults = r.Faults[:1] }},
		"worst of its 2 steps":               {RollingRestart, rolling},
		"never.*had not caught up":           {RollingRestart, func(r *record.Run) { rolling(r); r.Faults[1].CaughtUpS = nil }},
		"7.0 s|2.00 s|-|-|1|>= 300 MiB":      {ReplaceLeader, replace},
		"7.0 s|-|-|-|1.*does not count: the client": {ReplaceLeader, func(r *record.Run) {
			replace(r)
			r.Faults[0].Err = record.ClientStalled + " for 0.1 s of it"
		}},
		"7.0 s INVALID.*INVALID: others": {ReplaceLeader, func(r *record.Run) {
			replace(r)
			r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "others"}}}
		}},
		"-|VIOLATED|-.*node 4 lacks": {ReplaceLeader, func(r *record.Run) {
			replace(r)
			r.Proof = record.Proof{State: record.Violated, Text: "node 4 lacks a write"}
		}},
		"never.*too slow.*snapshot loop: node 4": {ReplaceLeader, func(r *record.Run) {
			replace(r)
			r.Faults[0].Membership, r.Faults[0].SnapshotLoop = &record.Membership{Failure: "too slow"}, &record.SnapshotLoop{Node: 4}
		}},
		"1.5 s|-|2.0 ms|>= 5000 ms": {Spike, func(r *record.Run) {
			r.Spikes = []record.Spike{{RecoveredS: new(1.5), BaselineP99US: 2000, P99: &record.Percentile{US: 5e6, AtLeast: true}}}
		}},
		"never.*not returned to normal 60 s": {Spike, func(r *record.Run) { r.Spikes = []record.Spike{{ObservedS: 60}} }},
	} {
		run := &record.Run{Product: "a", Knobs: record.Knobs{Rate: 5000, Preload: true}, Verdict: record.Verdict{Valid: true}}
		c.change(run)
		d := Report{Summarize(c.Operation, run)}.Document()
		got := strings.Join(append(d[0].(render.Tabular).Print()[1], d[1].(render.Notes)...), "|")
		rest := got
		for part := range strings.SplitSeq(want, ".*") {
			var found bool
			if _, rest, found = strings.Cut(rest, part); !found {
				t.Errorf("no %q in %s", want, got)
				break
			}
		}
	}
}

func TestSustainedRateIncludesSnapshots(t *testing.T) {
	for want, seconds := range map[float64][]int64{
		900: {900, 900, 900, 900}, 300: {900, 900, 300, 200, 400, 900}, 60: {1500, 0, 0, 0, 1500}, 700: {600, 800},
	} {
		run := &record.Run{MeasuredS: float64(len(seconds)), Series: []record.Second{{Phase: "warmup"}}}
		for _, ok := range seconds {
			run.Series, run.Measured.OK = append(run.Series, record.Second{Phase: "measure", OK: ok}), run.Measured.OK+ok
		}
		run.Series = append(run.Series, record.Second{Phase: "drain", OK: 1})
		if got := sustained(run); got != want {
			t.Errorf("%v: %v, want %v", seconds, got, want)
		}
	}
}
