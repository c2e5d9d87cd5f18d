package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/loadgen"
	"raftrig/record"
)

// measurePaused makes a run in whose third measured second the leader is stopped, and fills in r. That is
// the node that LEADER names, or else the current leader. It fails unless the leader was paused and resumed.
func (x fleetExecutor) measurePaused(ctx context.Context, point *engine.Point, length time.Duration, r *Result) (err error) {
	named := cmp.Or(option.Set{}.With(x.Knobs...).Text(option.LEADER), "0")
	length += min(length, UntilNextSend(point.Load, x.Options()))

	var leader, measured int
	ready := point.Ready
	point.Ready = func(nodes []engine.Node) (err error) {
		if err := ready(nodes); err != nil {
			return err
		}
		if leader, err = strconv.Atoi(named); err != nil || leader < 0 || leader > len(nodes) {
			return option.About(option.LEADER, exit.Usagef("LEADER=%s: expected a node from 1 to %d, or 0", named, len(nodes)))
		}
		point.Load.Leader.Set(leader)
		if leader == 0 {
			leader, _ = cluster.Leader(nodes)
		}
		return nil
	}
	var pausing sync.WaitGroup
	var lasted time.Duration
	var pauseErr error
	point.Second = func(s record.Second) {
		if s.Phase == "measure" {
			if measured++; measured == 2 {
				r.Paused = s.Second + 1
				pausing.Go(func() { lasted, pauseErr = x.Pause(ctx, leader, length) })
			}
		}
	}

	r.Result, err = x.One(ctx, point)
	pausing.Wait()
	r.PausedS = lasted.Seconds()
	switch {
	case err != nil || pauseErr != nil:
		return cmp.Or(err, pauseErr)
	case r.Paused == 0:
		return errors.New("the client reported no progress, so the leader was not paused")
	case r.Cluster.LeaderBefore != leader:
		return fmt.Errorf("node %d was paused, but node %d was the leader: see raftrig %s leader", leader, r.Cluster.LeaderBefore, r.Product)
	}
	return nil
}

// UntilNextSend is how long a paused leader may go without a request. A pause is that much longer,
// because otherwise no request would wait for all of its length.
func UntilNextSend(load spec.Load, user option.Set) time.Duration {
	const lag = 2 * time.Millisecond
	rate, _ := load.Rate.Get()
	if rate <= 0 {
		return lag
	}
	gap := time.Duration(max(1, load.Burst.Resolve(user.Int(option.BURST)))) * time.Second / time.Duration(rate)
	arrival := loadgen.Uniform
	if strings.EqualFold(user.Text(option.ARRIVAL), loadgen.Poisson.String()) {
		arrival = loadgen.Poisson
	}
	if load.Arrival.Resolve(arrival) == loadgen.Poisson {
		gap *= 10 // one gap in 22,000 is longer
	}
	return gap + lag
}
