package commands

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/record"
)

// onlySaved returns the one result that the lab's commands have kept, and its file's text.
func (l *lab) onlySaved() (*saved.Result, string) {
	l.Helper()
	files, _ := filepath.Glob(l.path("results/*/*" + saved.Suffix))
	if len(files) != 1 {
		l.Fatalf("saved results: %q", files)
	}
	r, err := saved.Read(files[0])
	text, readErr := os.ReadFile(files[0])
	if err := errors.Join(err, readErr); err != nil {
		l.Fatal(err)
	}
	return r, string(text)
}

func TestResultIsSavedAsShown(t *testing.T) {
	for line, want := range map[string]struct{ answer, repeat string }{
		"compare PRODUCTS=slow,fast RATE=500 NAME=memo": {"At 500 req/s, the median", "raftrig compare PRODUCTS=slow,fast RATE=500 NAME=memo"},
		"choose SLO=p99<9ms PRODUCTS=slow ONLY=rate":    {"At p99<9ms, slow sustains ", "raftrig choose SLO='p99<9ms' PRODUCTS=slow ONLY=rate"},
		"ab slow B=stock PAIRS=7":                       {"Against A (current build), B (stock) is neither", "raftrig slow ab B=stock PAIRS=7"},
	} {
		l := newLab(t)
		shown := strings.Join(strings.Fields(l.raftrig(line+" FORMAT=text").expect(0).stdout), " ")
		r, _ := l.onlySaved()
		if !strings.HasPrefix(r.Answer, want.answer) || r.Repeat != want.repeat || r.Problem != "" {
			t.Errorf("%s: answer %q, command %q, problem %q", line, r.Answer, r.Repeat, r.Problem)
		}
		first := r.Blocks[slices.IndexFunc(r.Blocks, func(b saved.Block) bool { return b.Figures != nil })]
		for _, row := range first.Printed() {
			if text := strings.Join(strings.Fields(strings.Join(row, " ")), " "); !strings.Contains(shown, text) {
				t.Errorf("%s: the terminal did not show %q", line, text)
			}
		}
		for i, run := range r.Runs {
			if len(r.Runs) != len(l.records) || run.Record != l.records[i] {
				t.Fatalf("%s: runs %v, want %q", line, r.Runs, l.records)
			}
		}
	}
}

// The slashes around an unknown part look like a path, which a saved result hides.
func TestSavedTableKeepsItsSeparators(t *testing.T) {
	l := sizingLab(t)
	l.raftrig(sizingLine + "PRODUCTS=fast RATE=400 ONLY=healthy").expect(0)
	r, _ := l.onlySaved()
	got := fmt.Sprint(results.Map(r.Blocks, saved.Block.Printed))
	if want := "[fast 0.1/-/0.1 "; !strings.Contains(got, want) {
		t.Errorf("got the tables %s, want a row that begins with %s", got, want)
	}
}

func TestSavedFigureHasItsSamplesAndRuns(t *testing.T) {
	for line, want := range map[string]struct {
		lab  func(*testing.T) *lab
		key  string
		runs int
	}{
		"compare PRODUCTS=fast RATE=500 ONLY=moderate":              {newLab, "p99_us", 1},
		"compare PRODUCTS=fast RATE=500 ONLY=active RAFT_GROUPS=16": {groupsLab, "active_p99_us", 1},
		"choose SLO=p99<9ms PRODUCTS=slow ONLY=rate":                {newLab, "p99_us", 1},
		"choose SLO=p99<9ms PRODUCTS=fast RATE=400":                 {sizingLab, "write.p99_us", 1},
		"ab slow B=stock PAIRS=7":                                   {newLab, "p99_us", 7},
	} {
		l := want.lab(t)
		l.raftrig(line).expect(0)
		r, _ := l.onlySaved()
		v := firstValue(r, want.key)
		if v.Figure.Unit != table.Microseconds || v.Figure.Better != table.Lower || len(v.Samples) != want.runs || len(v.Runs) != want.runs {
			t.Errorf("%s: got %#v, want a latency from %d runs", line, v, want.runs)
			continue
		}
		var measured []float64
		for _, named := range r.Runs {
			run, err := record.Read(named.Record)
			if err != nil {
				t.Fatal(err)
			}
			if slices.ContainsFunc(v.Runs, run.Started.Equal) {
				measured = append(measured, results.Latency(99, run).Median())
			}
		}
		if slices.Sort(measured); !slices.Equal(v.Samples, measured) {
			t.Errorf("%s: the samples are %v, but the runs that they name have %v", line, v.Samples, measured)
		}
	}
}

// firstValue returns the zero value if no table has the figure.
func firstValue(r *saved.Result, key string) table.Value {
	for _, b := range r.Blocks {
		for _, row := range cmp.Or(b.Figures, new(table.Table)).Rows {
			for _, v := range slices.Concat(row.Cells...).Values() {
				if v.Figure.Key == key {
					return v
				}
			}
		}
	}
	return table.Value{}
}

// A stalled client delays the tail, and leaves the median alone.
func TestChooseMarksEachPercentileWithItsOwnBound(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		for i, p := range run.Latency.Percentiles {
			run.Latency.Percentiles[i].AtMost = p.Rank >= 99
		}
	}
	l.raftrig("choose SLO=p99<9ms PRODUCTS=slow ONLY=rate").expect(0, `^slow .* \d\S* [um]s +<=\d\S* [um]s `)
}

func TestResumedPlanReplacesItsSavedResult(t *testing.T) {
	l := newLab(t)
	l.edit = func(study.Job, *record.Run) {
		if len(l.made) == 2 {
			l.interrupt()
		}
	}
	const line = "ab slow B=stock PAIRS=7"
	l.raftrig(line).expect(130)
	if r, _ := l.onlySaved(); r.Problem != "interrupted" || len(r.Runs) != 3 {
		t.Errorf("interrupted: %+v", r)
	}
	l.raftrig(line).expect(0)
	if r, _ := l.onlySaved(); r.Problem != "" || len(r.Runs) != 14 {
		t.Errorf("resumed: %+v", r)
	}
}

func TestSavedResultNamesNoHost(t *testing.T) {
	l := newLab(t)
	l.before = func(product string, _ study.Job) error {
		if product == "fast" { // it makes no record that could name its host
			return errors.New("dial db7.corp.example: connection refused")
		}
		return nil
	}
	l.edit = func(_ study.Job, run *record.Run) { run.Environment.Hostname = "laptop9" }
	l.raftrig("choose SLO=p99<9ms PRODUCTS=slow,fast ONLY=rate NAME=laptop9").expect(1, "error: .*db7")
	r, text := l.onlySaved()
	for _, private := range []string{"db7", "corp", "laptop9", l.root} {
		if strings.Contains(text, private) {
			t.Errorf("%s is in:\n%s", private, text)
		}
	}
	if !strings.Contains(text, "error: connection refused") || r.Problem != "fast failed" {
		t.Errorf("the failure is missing:\n%s", text)
	}
}
