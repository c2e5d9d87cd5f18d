package run

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// fastestLog is more bytes per second than a node appends. It spaces the readings of the free
	// space, which are therefore rare until little is left.
	fastestLog                     = 2 << 30
	minSpacePeriod, maxSpacePeriod = 5 * time.Millisecond, time.Minute
)

// spaceWatch ends a load before the nodes' logs have filled their file system.
type spaceWatch struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// noRoom is why a spaceWatch has ended the load.
type noRoom struct{ error }

func (e noRoom) Unwrap() error { return e.error }

// guard begins to watch the free space. It calls stopLoad when that runs out, so that the run ends with
// what it has measured, and its observer records the reason.
func (s logSpace) guard(loading context.Context, stopLoad func()) observer {
	begun := make(chan struct{}) // the space may run out before there is a load to stop
	watch := s.watch(loading, func() {
		select {
		case <-begun:
			stopLoad()
		case <-loading.Done():
		}
	})
	return observer{
		begin:   func(time.Time) { close(begun) },
		drained: func() { _ = watch.end() },
		annotate: func(run *record.Run) {
			if err := watch.err(); err != nil && run.Rig.Interrupted && run.Rig.Fault == "" {
				run.Rig.Fault = err.Error()
			}
		},
	}
}

// watch calls stop when little space is left for the logs, unless checkOpenLoop has ruled that out.
func (s logSpace) watch(ctx context.Context, stop func()) spaceWatch {
	var w spaceWatch
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	checkedInAdvance := s.load.Mode == loadgen.Open && s.inMemory
	if s.grower == nil || checkedInAdvance || !s.watchable {
		return w
	}
	read := s.hosts.logRoomReader(w.ctx)
	go func() {
		if err := awaitFull(w.ctx, read); err != nil {
			w.cancel(noRoom{err})
			stop()
		}
	}()
	return w
}

func (w spaceWatch) err() error {
	if full, is := context.Cause(w.ctx).(noRoom); is {
		return full
	}
	return nil
}

// end returns why the watch has stopped the load, if it has.
func (w spaceWatch) end() error {
	w.cancel(nil)
	return w.err()
}

// awaitFull returns an error once a node has only its reserve left, or nil when ctx ends.
func awaitFull(ctx context.Context, read func() map[int]cputime.NodeRoom) error {
	reserves := map[int]int64{}
	for {
		nodes, period := read(), maxSpacePeriod
		if len(nodes) == 0 {
			period = time.Second // the hosts may answer next time
		}
		for _, id := range slices.Sorted(maps.Keys(nodes)) {
			n := nodes[id]
			if n.Dir == "" {
				continue
			}
			if reserves[id] == 0 {
				// The load takes a moment to stop, but a small file system must remain usable.
				reserves[id] = min(2*shmReserve, max(shmReserve, n.FreeBytes/2))
			}
			left := n.FreeBytes - reserves[id]
			if left < 0 {
				return fullError(id, n)
			}
			seconds := float64(left) / float64(len(nodes)) / fastestLog // they may share the file system
			period = min(period, time.Duration(min(seconds, maxSpacePeriod.Seconds())*float64(time.Second)))
		}
		if !wait.Sleep(ctx, max(period, minSpacePeriod)) {
			return nil
		}
	}
}

func fullError(node int, n cputime.NodeRoom) error {
	if strings.HasPrefix(n.Dir, "/dev/shm/") {
		return fmt.Errorf("%w on the host of node %d: the load was stopped with %d MiB free: restart the cluster, lower SIZE or MEASURE, or use DURABLE=written",
			clienterror.ErrNoSpace, node, n.FreeBytes>>20)
	}
	return fmt.Errorf("not enough disk space for node %d: the load was stopped with %d MiB free in %s: run clean, lower SIZE or MEASURE, or use a larger DATA_DIR",
		node, n.FreeBytes>>20, n.Dir)
}
