package commands

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

func TestUnreadableRecordIsRefused(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		if e := fresh(); e.Comparison.Name != "sweep" { // for a sweep, the row is the result
			e.stopAfter(1)
			path, rows := e.records[0], e.result(outcome{})
			if err := errors.Join(os.Rename(path, path+".moved"), os.Mkdir(path, 0o755)); err != nil {
				t.Fatal(err)
			}
			e.run().expect(exit.Usage, "read record.*: make the record readable, or delete it to repeat that run$")
			if now := e.result(outcome{}); now != rows {
				t.Errorf("rows:\n%s\nwant:\n%s", now, rows)
			}
			if err := errors.Join(os.Remove(path), os.Rename(path+".moved", path)); err != nil {
				t.Fatal(err)
			}
			e.stopAfter(0).expect(exit.Interrupted, "runs done: 1")
		}
	})
}

func TestRestoredBuildResumes(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		e.edit = func(_ study.Job, run *record.Run) {
			if run.Product != "slow" { // the other product is not rebuilt
				run.Cluster.Nodes[0].Build["program"] = "a"
			}
		}
		e.stopAfter(2)
		e.program = "b"
		if o := e.run(); o.status == 0 {
			t.Fatalf("another build was accepted:\n%s", o.stderr)
		}
		e.program = "a"
		e.run("READS=0.5").expect(exit.Usage, "holds another plan")
		before, whole := e.count("^slow"), fresh()
		e.run().expect(0)
		if whole.run().expect(0); e.count("^slow")-before >= whole.count("^slow") {
			t.Errorf("it started over: %q, uninterrupted: %q", e.made, whole.made)
		}
	})
}

func TestFailedABKeepsItsRuns(t *testing.T) {
	l := newLab(t)
	const line = "ab slow PAIRS=7 B=-"
	l.before = func(string, study.Job) error {
		if len(l.made) == 4 {
			return errors.New("no node leads")
		}
		return nil
	}
	l.raftrig(line+"P50=500 MODE=closed").expect(exit.Failure, "no node leads; the same command retries what failed$")
	l.before = nil
	l.raftrig(line+"P50=400 MODE=closed").expect(exit.Usage, `another plan \(B is -P50=400, not -P50=500\)`)
	if l.raftrig(line + "P50=500 MODE=closed").expect(0); len(l.made) != 14 {
		t.Errorf("runs: %q", l.made)
	}
}

func TestInterruptedReproductionIsSaved(t *testing.T) {
	e := example{newLab(t), option.ComparisonNamed("reproduce")}
	e.stopAfter(4).expect(exit.Interrupted, "^report: ROOT/results/reproduce/x-.*md$", "runs done: 4")
	for _, pattern := range []string{"x-*.md", "x-*slow*.csv"} {
		if files, _ := filepath.Glob(e.path("results/reproduce/" + pattern)); len(files) != 1 {
			t.Errorf("%s: %q", pattern, files)
		}
	}
}

func TestClusterLeftBehindIsNamed(t *testing.T) {
	const line, left = "operations PRODUCTS=slow ONLY=replace-follower", "was not cleaned up .*: run raftrig slow stop"
	l := newLab(t)
	l.stopped = rig.LeftError{Product: "slow", Err: errors.New("node 2 does not stop")}
	l.edit = func(_ study.Job, run *record.Run) { violate(run) }
	l.raftrig(line).expect(exit.Failure, "^raftrig: slow: safety violation.*"+left)

	e := example{newLab(t), option.ComparisonNamed("reproduce")}
	e.stopAfter(1)
	e.program, e.stopped = "b", l.stopped
	e.run().expect(exit.Failure, "^raftrig: slow: the build .*"+left)
}

func TestOperationsWithoutRuns(t *testing.T) {
	l := newLab(t)
	l.raftrig("operations PRODUCTS=none").expect(exit.Failure, "no product is left to measure: raftrig doctor")
	l.fixed = true
	l.raftrig("operations PRODUCTS=slow ONLY=replace-leader").expect(exit.Invalid, "its members are fixed", ": nothing could be measured", "!no run is VALID")
}
