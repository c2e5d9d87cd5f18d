package comparison

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/check"
	"raftrig/internal/option"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/internal/system/nodelog"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/engine"
)

// logKeeper saves the nodes' logs beside the record of a run that was not clean, because they
// vanish with a private fleet. With FAIL_ON, it also saves the data of a cluster that failed.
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
		if valueOf(rig.Inherited(), "FAIL_ON")+option.Getenv("FAIL_ON") != "" && broken(r.Run) {
			k.saveData(ctx, r.Run, textfile.Stem(r.Row.Record)+".data")
		}
	}
	return r, err
}

// broken reports whether a run has a violation or a stuck node.
func broken(run *record.Run) bool {
	return proof.Violated(run) || proof.Liveness(run).Result() == check.Violated || run.Unrecovered() != nil ||
		slices.ContainsFunc(run.Cluster.All(), func(n record.Node) bool { return n.Behind != "" })
}

// saveData archives the folders that common.mk gives to local nodes. On a fleet, they stay on the hosts.
func (k logKeeper) saveData(ctx context.Context, run *record.Run, dir string) {
	settings := k.Settings(true)
	if valueOf(settings, "TRANSPORT") == "ssh" || run.Cluster.Foreign {
		return
	}
	for _, n := range run.Cluster.All() {
		if ctx.Err() != nil {
			return
		}
		node := fmt.Sprint("node", n.ID)
		data := filepath.Join("run", k.eng.Product, node, "data")
		if given := valueOf(settings, "DATA_DIR"); given != "" {
			data = filepath.Join(strings.Replace(given, "{home}", os.Getenv("HOME"), 1), node, k.eng.Product)
		}
		if !filepath.IsAbs(data) {
			data = filepath.Join(k.eng.Root(), data)
		}
		if err := nodelog.SaveData(data, filepath.Join(dir, node+".tar.gz")); err != nil {
			fmt.Fprintf(k.notes, "note: the data of node %d was not saved: %v\n", n.ID, err)
		}
	}
}

func (k logKeeper) save(ctx context.Context, dir string) error {
	if valueOf(k.Settings(false), "TRANSPORT") == "ssh" {
		text, _ := k.eng.Output(ctx, "logs", "N=50000", "NODES=") // an unused spare has none
		return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "nodes.log"), []byte(text), 0o644))
	}
	return nodelog.Save(filepath.Join(k.eng.Root(), "run", k.eng.Product), dir)
}
