package faults

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/search"
	"raftrig/internal/system/nodelog"
	"raftrig/internal/system/private"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

// logKeeper saves the nodes' logs of a run that was not clean in the private folder, because they
// vanish with a private fleet. With FAIL_ON, it also saves the data of a cluster that failed.
type logKeeper struct {
	study.Executor
	eng     *engine.Engine
	notes   io.Writer
	options option.Set
}

func (k logKeeper) Measure(ctx context.Context, job study.Job, ready func([]engine.Node) error) (study.Result, error) {
	r, err := k.Executor.Measure(ctx, job, ready)
	if r.Run != nil && !search.Clean(r.Run) {
		if err := k.save(context.WithoutCancel(ctx), textfile.Stem(r.Row.Record)+".logs"); err != nil {
			fmt.Fprintf(k.notes, "note: the nodes' logs were not saved: %v\n", err)
		}
		if k.options.Has(option.FAIL_ON) && k.options.Text(option.TRANSPORT) != "ssh" && broken(r.Run) {
			if err := nodelog.SaveData(ctx, k.runDir(), private.Of(textfile.Stem(r.Row.Record)+".data")); err != nil {
				fmt.Fprintf(k.notes, "note: not all of the nodes' data was saved: %v\n", err)
			}
		}
	}
	return r, err
}

// broken reports whether a run has a violation or a stuck node.
func broken(run *record.Run) bool {
	return proof.Violated(run) || proof.Liveness(run).Result() == check.Violated || run.Unrecovered() != nil ||
		slices.ContainsFunc(run.Cluster.All(), func(n record.Node) bool { return n.Behind != "" })
}

func (k logKeeper) runDir() string { return filepath.Join(k.eng.Root, "run", k.eng.Name) }

func (k logKeeper) save(ctx context.Context, dir string) error {
	dir, err := private.Make(dir)
	if err != nil {
		return err
	}
	if k.options.Text(option.TRANSPORT) == "ssh" {
		text, _ := k.eng.Output(ctx, "logs", option.N.To(50_000), option.NODES.Cleared()) // an unused spare has none
		return os.WriteFile(filepath.Join(dir, "nodes.log"), []byte(text), 0o600)
	}
	return nodelog.Save(k.runDir(), dir)
}
