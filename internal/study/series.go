package study

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"

	"raftrig/internal/system/exit"
)

// Series is a command that executes the Sheet of one product after another, each in namespaces of its own.
// After an interruption, it keeps the products that had finished from measuring again.
type Series struct {
	journal *logFile[string]
	done    []string
}

// OpenSeries starts or resumes a series. The journal has no options, because each Sheet checks its own.
func OpenSeries(path string) (*Series, error) {
	const header = "series"
	journal, err := openLog[string](path)
	if err != nil {
		return nil, exit.Usagef("%w", err)
	}
	switch {
	case journal.stored.header == header:
	case len(journal.stored.entries) == 0:
		err = journal.restart(header)
	default:
		err = exit.Usagef("%s holds another plan: %s", path, otherName)
	}
	if err != nil {
		return nil, errors.Join(err, journal.close())
	}
	return &Series{journal, journal.stored.entries}, nil
}

// Do executes a product's plan, whose rows are in csv. It reports whether that file now has runs of this series,
// which it has not if the plan failed before its first run.
func (s *Series) Do(ctx context.Context, product, csv string, execute func(replay bool) error) (current bool, err error) {
	part := product + " " + csv
	if slices.Contains(s.done, part) {
		err = execute(true)
		return exists(csv), err
	}
	before, _ := os.Stat(csv) // nil without the file
	err = execute(false)
	after, _ := os.Stat(csv)
	current = after != nil && (err == nil || before == nil || !os.SameFile(before, after) || before.Size() != after.Size())
	if current && ctx.Err() == nil {
		err = cmp.Or(s.journal.add(part), err)
	}
	return current, err
}

// Close keeps the journal only after an interruption.
func (s *Series) Close(ctx context.Context) error {
	if ctx.Err() != nil {
		return s.journal.close()
	}
	return s.journal.remove()
}
