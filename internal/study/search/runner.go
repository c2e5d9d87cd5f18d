package search

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/record"
)

// Commands is the Runner that makes each round with the product's command faults.
type Commands struct {
	study.Executor
	// Product is its name, or its folder if it is not built in.
	Product string
	// User has the user's options from all sources.
	User option.Set
	// Given are the user's options that a command needs in order to repeat a round.
	Given []string
}

// roundLimit is far more than a run needs beyond its script, even if all its waits expire.
const roundLimit = 10 * time.Minute

// Run implements Runner.
func (c Commands) Run(ctx context.Context, r Round, dir string) (*record.Run, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Script.Longest(0, 0)+roundLimit)
	defer cancel()
	r.Load.Faults.Set(r.Script)
	r.Load.Out.Set(dir)
	options := slices.Concat(r.Vars(c.User), option.Clear(option.SearchOptions...), []option.Var{
		option.REPEATS.To(1), option.NAME.To("round"), option.FORMAT.Cleared(), option.QUICK.To(false),
		option.FAIL_ON.To("all"),              // which gives even a single node a private fleet
		option.Named("TMPDIR").To("/dev/shm"), // that fleet's own, so that rounds share no temporary file
	})
	err := c.Make(ctx, "faults", options...) // it also fails if the run is only INVALID
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		if record.IsName(f.Name()) && !strings.Contains(f.Name(), ".partial.") {
			if run, readErr := record.Read(filepath.Join(dir, f.Name())); readErr == nil {
				return run, nil
			}
		}
	}
	why := cmp.Or(err, errors.New("the run left no readable record")).Error()
	return nil, errors.New(strings.TrimSuffix(strings.TrimPrefix(why, "raftrig: "), "; the same command retries what failed"))
}
