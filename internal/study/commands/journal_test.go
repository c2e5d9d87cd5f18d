package commands

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// Its runs may come from another emulator or other defaults, so none of them is continued. None is lost either.
func TestPlanOfAnotherReleaseStartsAgain(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		t.Parallel()
		e := fresh()
		e.stopAfter(2)
		journals, _ := filepath.Glob(e.path("results/*/*.journal"))
		text, _ := os.ReadFile(journals[0])
		_, settings, _ := strings.Cut(string(text), `\n`)
		released := `"settings\n` + settings
		if err := os.WriteFile(journals[0], []byte(released), 0o644); err != nil {
			t.Fatal(err)
		}
		records := slices.Clone(e.records)
		e.stopAfter(1).expect(exit.Interrupted, "^note: another release began this plan, so it starts again", `runs done: 1\)$`)
		if kept, _ := os.ReadFile(journals[0] + ".1"); string(kept) != released {
			t.Errorf("the earlier journal: got %q, want %q", kept, released)
		}
		for _, path := range records {
			if _, err := os.Stat(path); err != nil {
				t.Error(err)
			}
		}
	})
}

const sweepCSV = "results/slow/x.csv"

// interruptedSweep returns a sweep with three of its six runs, and its CSV file.
func interruptedSweep(t *testing.T) (example, string) {
	e := example{newLab(t), option.ComparisonNamed("sweep")}
	e.running = true
	e.stopAfter(3)
	rows, _ := os.ReadFile(e.path(sweepCSV))
	return e, string(rows)
}

func TestSheetIsRepairedFromTheJournal(t *testing.T) {
	e, rows := interruptedSweep(t)
	lines := slices.Collect(strings.Lines(rows))
	lines[1], lines[2] = lines[2], lines[1] // the user's order stays
	rows = strings.Join(lines, "")
	e.write(sweepCSV, strings.Join(lines[:len(lines)-1], "")) // as after a crash between the journal and the row
	e.stopAfter(0).expect(exit.Interrupted, "6 runs, 3 done")
	if got, _ := os.ReadFile(e.path(sweepCSV)); string(got) != rows {
		t.Errorf("got\n%s\nwant\n%s", got, rows)
	}
}

func TestSheetKeepsTheUsersRows(t *testing.T) {
	e, rows := interruptedSweep(t)
	edited := strings.Replace(rows, filepath.Base(e.records[1]), "mine.json", 1)
	e.write(sweepCSV, edited)
	e.run().expect(exit.Usage, `x.csv:3: rate .* is not in this plan or appears twice; the file was not changed`)
	if got, _ := os.ReadFile(e.path(sweepCSV)); string(got) != edited {
		t.Errorf("got\n%s\nwant\n%s", got, edited)
	}
}

func TestSweepWithoutItsCSVStartsOver(t *testing.T) {
	e, _ := interruptedSweep(t)
	if err := os.Remove(e.path(sweepCSV)); err != nil {
		t.Fatal(err)
	}
	e.run("READS=0.5").expect(0, "6 runs, 0 done")
}

// Earlier releases had no journal beside the CSV file.
func TestSweepWithoutItsJournalKeepsItsRows(t *testing.T) {
	e, rows := interruptedSweep(t)
	if err := os.Remove(e.path(sweepCSV + ".journal")); err != nil {
		t.Fatal(err)
	}
	e.run().expect(0, "the earlier results are now in .*x.1.csv", "6 runs, 0 done")
	if got, _ := os.ReadFile(e.path("results/slow/x.1.csv")); string(got) != rows {
		t.Errorf("got\n%s\nwant\n%s", got, rows)
	}
}

func TestSweepResumesInAMovedFolder(t *testing.T) {
	e, _ := interruptedSweep(t)
	if err := os.Rename(e.path("results/slow"), e.path("moved")); err != nil {
		t.Fatal(err)
	}
	e.stopAfter(0, "OUT=moved").expect(exit.Interrupted, "6 runs, 3 done", "!does not count")
}

// The client of a killed command finishes its run, which may be the one that finds a violation.
func TestRunOfAKilledCommandCounts(t *testing.T) {
	for _, journaled := range []bool{false, true} {
		e := example{newLab(t), &option.Comparison{Name: "faults"}}
		e.edit = func(_ study.Job, run *record.Run) {
			violate(run)
			e.interrupt()
		}
		e.run()
		e.write(sweepCSV+".journal", firstLines(e, sweepCSV+".journal", map[bool]int{false: 1, true: 2}[journaled]))
		if err := os.Remove(e.path(sweepCSV)); err != nil {
			t.Fatal(err)
		}
		e.edit = nil
		e.run().expect(exit.Failure, "safety violation")
		if len(e.made) != 1 {
			t.Errorf("journaled %v: got the runs %q, want only the first", journaled, e.made)
		}
	}
}

func firstLines(e example, path string, n int) string {
	text, _ := os.ReadFile(e.path(path))
	return strings.Join(slices.Collect(strings.Lines(string(text)))[:n], "")
}

func TestFailedSweepStaysResumable(t *testing.T) {
	e, _ := interruptedSweep(t)
	e.before = func(string, study.Job) error { return errors.New("no node leads") }
	e.run().expect(exit.Failure)
	e.before = nil
	e.run("READS=0.5").expect(exit.Usage, "holds another plan")
	e.run().expect(0, "6 runs, 3 done")
}

func TestViolationOfAnotherReleaseIsNamed(t *testing.T) {
	l := newLab(t)
	l.write("results/compare/compare.journal", `"settings"`+"\n"+`{"product":"slow","record":"old/run.json","violated":true}`+"\n")
	l.raftrig("compare PRODUCTS=slow RATE=500 ONLY=light").expect(0, `^warning: that plan has found a safety violation of slow \(old/run.json\)$`)
}
