package powerloss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftrig/internal/fault/outage"
	"raftrig/internal/option"
	"raftrig/internal/study/engine"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// electionLimit is how long the nodes that restart first may take to elect a leader. The
// client's safety check waits 30 s for one.
const electionLimit = 20 * time.Second

// errStart reports that the nodes do not start after a power failure.
var errStart = errors.New("the nodes did not start")

// failAndRestart makes a power failure of all nodes, and starts them again.
func (s *series) failAndRestart(ctx context.Context, r outage.Round) error {
	sessions, err := nodeSessions(ctx, s.runDir, s.eng.Name)
	if err != nil {
		return err
	}
	m := &machines{sessions: sessions, disks: s.disks, awaitExit: s.awaitExit}
	if err := m.powerOff(ctx, r); err != nil {
		return err
	}
	if err := s.powerOn(r.Share); err != nil {
		return err
	}
	return s.restart(ctx, r.First)
}

// awaitExit waits for the killed nodes. It uses the product's signal command, which a Makefile may
// extend to processes of its own.
func (t *trial) awaitExit(ctx context.Context) error {
	_ = t.eng.Make(ctx, "signal", option.SIG.To("KILL")) // fails for the nodes that have exited already
	nodes, err := t.eng.Nodes(ctx)
	for _, n := range nodes {
		if n.Err == nil {
			return fmt.Errorf("node %d is still running", n.Node)
		}
	}
	return err
}

// powerOn removes what the nodes kept outside their disks, and mounts the disks again with that
// share of their unsynced pages.
func (s *series) powerOn(share float64) error {
	err := forget("/dev/shm")
	for i := range s.disks {
		if err == nil {
			err = forget(filepath.Join(s.runDir, s.eng.Name, fmt.Sprint("node", i+1)))
		}
	}
	for i, d := range s.disks {
		if err == nil {
			s.disks[i], err = d.Restore(share, s.random)
		}
	}
	return err
}

// restart starts all nodes. If first names some, those elect a leader before the others start.
func (s *series) restart(ctx context.Context, first []int) error {
	if first != nil {
		s.elect(ctx, first)
	}
	if s.durable == record.Synced {
		if err := s.awaitRecovery(ctx); err != nil {
			return err
		}
	}
	if err := s.eng.Make(ctx, "up"); err != nil {
		return fmt.Errorf("%w: %w", errStart, err)
	}
	nodes, err := s.eng.Nodes(ctx)
	s.snapshots = s.snapshots || slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Snapshot > 0 })
	return err
}

// elect starts some of the nodes and waits until they have a leader. It only notes a failure,
// because some configurations require a particular node; starting all nodes reports the rest.
func (t *trial) elect(ctx context.Context, ids []int) {
	limited, cancel := context.WithTimeout(ctx, electionLimit)
	defer cancel()
	names := listing.Join(ids, ",")
	err := t.eng.Make(limited, "start", option.NODES.To(names))
	for err == nil { // start does not wait where forming the cluster is a step of its own
		var nodes []engine.Node
		if nodes, err = t.eng.Nodes(limited); slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Leads }) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	if limited.Err() != nil {
		err = fmt.Errorf("no leader within %v", electionLimit)
	}
	if ctx.Err() == nil {
		fmt.Fprintf(t.progress, "%s: not covered: recovery by nodes %s alone: %v\n", t.eng.Name, names, err)
	}
}

// forget removes the files below dir, which stand for the nodes' memory. It spares folders named
// client, because the client's host keeps its power.
func forget(dir string) error {
	var folders []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !e.IsDir():
			return os.Remove(path)
		case e.Name() == "client":
			return fs.SkipDir
		}
		folders = append(folders, path)
		return nil
	})
	for _, folder := range slices.Backward(folders) {
		_ = os.Remove(folder) // fails if it contains a client's folder
	}
	return err
}
