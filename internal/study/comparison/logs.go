package comparison

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/internal/system/nodelog"
	"raftrig/internal/text/textfile"
	"raftrig/sweep/engine"
)

// logKeeper saves the nodes' logs beside the record of a run that was not clean, because they
// vanish with a private fleet.
type logKeeper struct {
	study.Executor
	eng   *engine.Engine
	notes io.Writer
}

func (k logKeeper) Measure(ctx context.Context, job study.Job, ready func([]engine.Node) error) (study.Result, error) {
	r, err := k.Executor.Measure(ctx, job, ready)
	if r.Run != nil && !search.Clean(r.Run) {
		if err := k.save(context.WithoutCancel(ctx), textfile.Stem(r.Row.Record)+".logs"); err != nil {
			fmt.Fprintf(k.notes, "note: the nodes' logs were not saved: %v\n", err)
		}
	}
	return r, err
}

func (k logKeeper) save(ctx context.Context, dir string) error {
	if valueOf(k.Settings(false), "TRANSPORT") == "ssh" {
		text, _ := k.eng.Output(ctx, "logs", "N=50000", "NODES=") // an unused spare has none
		return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "nodes.log"), []byte(text), 0o644))
	}
	return nodelog.Save(filepath.Join(k.eng.Root(), "run", k.eng.Product), dir)
}
