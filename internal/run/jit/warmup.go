package jit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// Round is the load between two readings of the counters. Each round has new connections, so
	// that the measured one takes no path that invalidates compiled code.
	Round = 5 * time.Second
	// patience is how long the cluster may serve nothing, or a node not answer.
	patience = time.Minute
	// drain lets a cold server answer one round's backlog. Otherwise the next round would queue
	// behind it, and get no answer either.
	drain = 30 * time.Second
	// limit ends the wait for a compiler that never settles.
	limit = time.Hour
	// A lighter load would need many minutes for minRequests.
	minRate, minRateBytes = 500, 1 << 20
	// longestLatency bounds what a closed loop keeps outstanding to reach that rate.
	longestLatency = 4 * time.Second
	// primingLimit ends the priming of a cluster that a slow link or disk holds back.
	primingLimit = 90 * time.Second
	// Priming keeps at most so many requests and bytes of values outstanding.
	primingRequests, primingBytes = 2048, 128 << 10
	// A round leaves room in the log for so long at its rate, which may fall to 1/maxSlowdown for that.
	roomAhead, maxSlowdown = 2 * time.Minute, 16
)

// Warmup loads a cluster until compilation has settled.
type Warmup struct {
	// Priming is how many requests must be answered at a high rate, before the run's own load.
	Priming int64
	// Load runs one Round, and returns the number of answered requests.
	Load   func(priming bool) (int64, error)
	Status func() []loadgen.NodeStatus
	// Room returns an error if another round would leave no room for the run. It gets the
	// answered requests of all rounds, and of the last one if that had the run's load.
	Room     func(answered, last int64) error
	Progress func(loaded time.Duration, lacks string)
}

// Run starts from the members' current status. If it gives up, the result is cold and the
// run can still be made.
func (w Warmup) Run(ctx context.Context, members []loadgen.NodeStatus) (record.JIT, error) {
	readings := [][]loadgen.NodeStatus{members}
	var answered int64
	var healthyAt time.Duration
	for loaded := Round; ; loaded += Round {
		priming := answered < w.Priming && loaded <= primingLimit
		n, err := w.Load(priming)
		if err != nil && !errors.Is(err, loadgen.ErrNoLeader) {
			return record.JIT{}, fmt.Errorf("JIT warm-up: %w", err)
		} else if ctx.Err() != nil {
			return record.JIT{}, ctx.Err()
		}
		now := w.Status()
		if answered += n; n == 0 { // an idle compiler shows nothing
			readings = nil
		} else if _, _, unknown := (Span{From: now, To: now}).busiest(members); unknown == 0 {
			healthyAt = loaded
		}
		if priming { // only the run's own load shows that its code is compiled
			readings, n = nil, 0
		}
		readings = append(readings[max(0, len(readings)-int(Window/Round)):], now)
		lacks := Span{readings[0], now, time.Duration(len(readings)-1) * Round}.Unsettled(members, answered)
		result := record.JIT{WarmupS: loaded.Seconds()}
		if lacks == "" {
			return result, nil
		}
		switch full := w.Room(answered, n); {
		case full != nil:
			lacks = full.Error()
		case loaded-healthyAt >= patience:
			lacks = "the cluster or one of its nodes stopped answering: see the servers' logs"
		case loaded < limit:
			w.Progress(loaded, lacks)
			continue
		}
		result.Cold = fmt.Sprintf("JIT compilation had not settled after %.0f s: %s", loaded.Seconds(), lacks)
		return result, nil
	}
}

// RoundOf returns the load of a round: that of the run at its start, from a single client.
func RoundOf(c loadgen.Config) loadgen.Config {
	c.Warmup, c.Measure, c.Change, c.Endings = 0, Round, nil, false
	c.Clients, c.Pace, c.History = 0, loadgen.Park, loadgen.NoHistory
	c.DrainTimeout = max(c.DrainTimeout, drain)
	if c.Mode == loadgen.Open {
		c.Rate = max(c.Rate, int64(lowestRate(c)))
	}
	return c
}

// lowestRate is the rate to which a round of this load is raised.
func lowestRate(c loadgen.Config) int { return min(minRate, minRateBytes/(c.MeanSize()+1)) }

// Threads returns how many requests a closed loop's round keeps outstanding, so that long round trips
// or syncs do not hold it below the lowest rate. shortest is the latency of a request that met no
// queue, which a cluster that is only cold or busy does not raise.
func Threads(run loadgen.Config, shortest time.Duration) int {
	// Most requests also wait for the batch before their own.
	typical := min(2*shortest, longestLatency)
	return max(run.Threads, int(float64(lowestRate(run))*typical.Seconds()))
}

// SparesWrites reports whether all nodes take a warm-up's writes without most of APPLY.
func SparesWrites(nodes []loadgen.NodeStatus) bool {
	return Present(nodes) && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err == nil && (n.JIT == nil || !n.JIT.WarmupWrites)
	})
}

// Within lowers the rate of an open loop's round until the log has room for a whole warm-up. The
// compilers need time more than requests. fits checks a number of further requests.
func Within(round loadgen.Config, fits func(requests float64) error) loadgen.Config {
	lowest := max(minRate, round.Rate/maxSlowdown)
	for round.Mode == loadgen.Open && round.Rate/2 >= lowest && fits(round.Scheduled(0, roomAhead)) != nil {
		round.Rate /= 2
	}
	return round
}

// PrimingOf turns a round into one that offers so many requests, and drops those that the cluster
// cannot take. A closed loop could fill a fast host's memory with its log. What is outstanding must
// not delay the heartbeats, so it is at most what a limited link sends in a tenth of a second.
func PrimingOf(c loadgen.Config, requests, bitsPerS int64) loadgen.Config {
	bytes := int64(primingBytes)
	if bitsPerS > 0 {
		bytes = min(bytes, bitsPerS/8/10)
	}
	c.Mode, c.Arrival, c.Rate = loadgen.Open, loadgen.Uniform, requests/int64(Round.Seconds())+1
	c.MaxInflight = max(c.Lanes, c.Conns, min(primingRequests, int(bytes)/max(64, c.MeanSize())))
	c.Burst = max(1, c.MaxInflight/c.Lanes/16)
	return c
}
