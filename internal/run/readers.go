package run

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/cluster"
	"raftrig/internal/system/parallel"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/record"
)

// chooseReaders sets the nodes that serve the load's reads, and returns the round trips to them.
func chooseReaders(ctx context.Context, sys loadgen.System, nodes []loadgen.NodeStatus, load *loadgen.Config, note func(string)) (map[int]time.Duration, error) {
	if load.ReadFrom == loadgen.FromLeader {
		return nil, nil
	}
	if load.Reads == 0 {
		note(fmt.Sprintf("READ_FROM=%v has no effect on a run without READS", load.ReadFrom))
		load.ReadFrom = loadgen.FromLeader
		return nil, nil
	}
	if nodes[len(nodes)-1].Node > loadgen.MaxReader {
		return nil, about.Option("READ_FROM", loadgen.Usagef("READ_FROM=%v: supports at most %d nodes: omit READ_FROM", load.ReadFrom, loadgen.MaxReader))
	}
	up := slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return n.Err != nil })
	serves, err := tryReads(ctx, sys, *load, cluster.Numbers(up))
	if err != nil {
		return nil, err
	}
	for _, n := range up {
		switch {
		case serves[n.Node]:
		case n.Learner:
			note(fmt.Sprintf("node %d is a non-voter that rejects %v reads, and gets none", n.Node, load.Consistency))
		default:
			return nil, about.Option("READ_FROM", loadgen.Usagef("READ_FROM=%v: node %d does not serve %v reads: omit READ_FROM, or use a CONSISTENCY that this product's followers serve (docs/geography.md)",
				load.ReadFrom, n.Node, load.Consistency))
		}
	}
	trips, err := roundTrips(ctx, slices.DeleteFunc(up, func(n loadgen.NodeStatus) bool { return !serves[n.Node] }))
	leader, _ := cluster.Leader(nodes)
	load.Readers = loadgen.NewReaders(byDistance(trips, leader)...)
	return trips, err
}

// tryReads returns the nodes that answer a read themselves. Servers do not declare that, and
// those of earlier releases differ from today's.
func tryReads(ctx context.Context, sys loadgen.System, c loadgen.Config, nodes []int) (map[int]bool, error) {
	// A follower rejects reads for a moment after an election.
	const rounds, pause = 8, 150 * time.Millisecond
	serves, outstanding, clock := map[int]bool{}, 0, loadgen.NewSystemClock()
	var failure error
	client, err := sys.Dial(loadgen.Wiring{
		Lanes: 1, Slots: len(nodes), Size: c.Size, Keys: c.Keys, Consistency: c.Consistency, Foreign: c.Foreign, Clock: clock,
		ReadFrom: loadgen.FromAll, Readers: loadgen.NewReaders(nodes...),
		Complete: func(_ uint32, how loadgen.Completion) {
			if outstanding--; how.Outcome == loadgen.OK && slices.Contains(nodes, int(how.Node)) {
				serves[int(how.Node)] = true
			}
		},
		Event: func(record.Event) {},
		Fail:  func(err error) { failure = cmp.Or(failure, err) },
	})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	await := func(limit time.Duration, done func() bool) bool {
		for end := clock.Now() + int64(limit); !done(); client.Wait(clock.Now() + int64(cluster.RetryEvery)) {
			if clock.Now() > end || ctx.Err() != nil || failure != nil {
				return false
			}
		}
		return true
	}
	for range rounds {
		for id := range uint32(len(nodes)) {
			outstanding++
			if !await(cluster.ChangeTimeout, func() bool { return client.Submit(id, loadgen.Operation{Kind: loadgen.Read}) }) {
				return nil, cmp.Or(failure, about.Option("READ_FROM", fmt.Errorf("READ_FROM: a first read could not be sent within %v: see the servers' logs", cluster.ChangeTimeout)))
			}
		}
		client.Flush()
		if !await(cluster.ChangeTimeout, func() bool { return outstanding == 0 }) {
			return nil, cmp.Or(failure, about.Option("READ_FROM", fmt.Errorf("READ_FROM: a first read was not answered within %v: see the servers' logs", cluster.ChangeTimeout)))
		}
		if len(serves) == len(nodes) {
			break
		}
		await(pause, func() bool { return false })
	}
	return serves, nil
}

// roundTrips measures all nodes at once.
func roundTrips(ctx context.Context, nodes []loadgen.NodeStatus) (map[int]time.Duration, error) {
	least, errs := parallel.Try(nodes, func(n loadgen.NodeStatus) (time.Duration, error) { return roundTrip(ctx, n.Addr) })
	trips := map[int]time.Duration{}
	for i, n := range nodes {
		if trips[n.Node] = least[i]; errs[i] != nil {
			return nil, about.Option("READ_FROM", fmt.Errorf("READ_FROM: measuring the round trip to node %d: %w", n.Node, errs[i]))
		}
	}
	return trips, nil
}

// roundTrip returns the shortest of several TCP handshakes. The kernel times them, so that a
// busy client or server does not add to them.
func roundTrip(ctx context.Context, addr string) (time.Duration, error) {
	const fewest, most, budget = 3, 20, 300 * time.Millisecond
	var samples []time.Duration
	for began := time.Now(); len(samples) < fewest || len(samples) < most && time.Since(began) < budget; {
		dialed := time.Now()
		conn, err := (&net.Dialer{Timeout: cluster.ChangeTimeout}).DialContext(ctx, "tcp", addr)
		if err != nil {
			return 0, err
		}
		took := time.Since(dialed)
		if raw, err := conn.(*net.TCPConn).SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil && info.Rtt > 0 {
					took = min(took, time.Duration(info.Rtt)*time.Microsecond)
				}
			})
		}
		conn.Close()
		samples = append(samples, took)
	}
	return slices.Min(samples), nil
}

// byDistance orders nodes from the nearest. Round trips within 10% and 100 us of the shortest
// are a tie, which the leader wins, and otherwise the lowest number: noise must not decide
// what a run measures.
func byDistance(trips map[int]time.Duration, leader int) (order []int) {
	for left := slices.Sorted(maps.Keys(trips)); len(left) > 0; {
		least := trips[slices.MinFunc(left, func(a, b int) int { return cmp.Compare(trips[a], trips[b]) })]
		tied := func(node int) bool { return trips[node] <= least+least/10+100*time.Microsecond }
		i := slices.Index(left, leader)
		if i < 0 || !tied(leader) {
			i = slices.IndexFunc(left, tied)
		}
		order = append(order, left[i])
		left = slices.Delete(left, i, i+1)
	}
	return order
}
