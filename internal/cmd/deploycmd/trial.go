package deploycmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/record"
	"raftrig/rig"
)

// trialLoad keeps many requests in flight, so that brpc moves its tasks between threads. The log is in the
// trial's own folder, because a log in memory would share /dev/shm with a cluster of the user's.
var trialLoad = []string{
	option.DURABLE.Is(record.Written), option.MODE.Is("closed"), option.THREADS.Is(256), option.PACE.Is("park"), option.WARMUP.Is("0s"), option.MEASURE.Is("5s"),
}

// miscompiled is what brpc logs when it has used another thread's storage.
const miscompiled = "sched_to itself"

// trial loads a local cluster of a product that is built, and fails if its servers do not outlast that.
// Only the servers' survival counts, so that a busy host does not fail it.
func (b builder) trial(ctx context.Context, name string, options ...string) error {
	root, err := os.MkdirTemp("", "raftrig-trial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(root)
	p, err := b.isolated(root, name)
	if err == nil {
		p, err = p.With(append(options, trialLoad...)...)
	}
	if err != nil {
		return err
	}
	var said rig.Capture
	err = p.Fresh(ctx, said.Streams(nil), func(p *rig.Product) error {
		run, _, err := p.Watch(ctx, nil, func(x record.Progress) {
			if x.Second == nil { // such as that it waits for a run of the user's
				fmt.Fprintln(b.stderr, "deploy:", x.Line)
			}
		})
		switch {
		case err != nil:
			return err
		case len(run.Exits) > 0:
			return fmt.Errorf("node %d exited", run.Exits[0].Node)
		case run.Measured.OK == 0:
			return errors.New("no request succeeded")
		}
		return p.Do(ctx, said.Streams(nil), "verify") // every node must still answer, and have every write
	})
	logs, _ := fs.Glob(os.DirFS(root), "run/*/node*.log") // the pattern is valid
	for _, log := range logs {
		if text, _ := os.ReadFile(filepath.Join(root, log)); bytes.Contains(text, []byte(miscompiled)) {
			return fmt.Errorf("it logs %q, so brpc is miscompiled", miscompiled)
		}
	}
	return said.Explain(err)
}

// isolated opens a product in an empty root with the workspace's programs. Its nodes have loopback
// addresses of their own, and none of the user's options applies.
func (b builder) isolated(root, name string) (*rig.Product, error) {
	var env strings.Builder
	network := fmt.Sprintf("127.%d.%d", 128+rand.N(127), rand.N(256))
	for id := 1; id <= inventory.DefaultNodes; id++ {
		fmt.Fprintf(&env, "NODE%d=%s.%[1]d\n", id, network)
	}
	if err := errors.Join(os.Symlink(b.Bin(""), filepath.Join(root, "bin")), os.WriteFile(filepath.Join(root, ".env"), []byte(env.String()), 0o644)); err != nil {
		return nil, err
	}
	p, err := rig.Workspace{Root: root, Home: b.Home}.Product(name)
	if err != nil {
		return nil, err
	}
	p.AssumeBuilt()
	var unset []string
	for _, v := range p.Options().Written(option.Environment) {
		if o := option.Lookup(v.Name); o != nil && o.Group != option.Makefile { // that group has PATH
			unset = append(unset, v.Name+"=")
		}
	}
	return p.With(unset...)
}
