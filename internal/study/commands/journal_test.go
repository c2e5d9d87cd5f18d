package commands

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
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
	e.run().expect(exit.Usage, `x.csv:3: rate .* is not in this plan; the file was not changed`)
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
