package study

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"raftrig/internal/system/owned"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// startsOver reports whether the stored plan is finished, so that the command measures again.
func (s *Sheet) startsOver(stored Schedule) bool {
	l, err := ladder.ReadFigures(s.CSV()) // resume reports a bad file
	return err == nil && !s.Replay && (stored.Ended || len(l.Rows) >= len(stored.Rates)*stored.Repeats)
}

// archive gives a finished plan the first free name NAME.N. Its records stay where its rows expect them.
func (s *Sheet) archive(notes io.Writer) error {
	plan, err := os.ReadFile(s.planPath()) // this file stays, because it has the lock
	if err != nil {
		return err
	}
	for n := 1; ; n++ {
		stem := filepath.Join(s.Dir, fmt.Sprint(s.Name, ".", n))
		if exists(stem+".plan") || exists(stem+".csv") || exists(stem+".svg") {
			continue
		}
		if err := record.WriteFile(stem+".plan", plan); err != nil {
			return err
		}
		if err := os.Rename(s.CSV(), stem+".csv"); err != nil {
			return err
		}
		fmt.Fprintf(notes, "note: the earlier results are now in %s.csv\n", stem)
		if owned.Chart.At(s.Chart()) {
			return os.Rename(s.Chart(), stem+".svg")
		}
		return nil
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
