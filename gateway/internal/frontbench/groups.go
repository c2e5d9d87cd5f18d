package frontbench

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"raftrig/gateway"
	"raftrig/internal/render"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

const (
	openRate     = 20_000
	groupsTarget = 1.25
)

// nullCluster is Go servers with no Raft, which lead the groups in turn.
type nullCluster struct {
	groups int
	hosts  []string
	port   uint16
	cpuUS  [loadgen.Open + 1][]float64 // the client's per request, by mode and round
}

// compareGroups measures the load generator's CPU per request with one Raft group and with many.
// Three nodes add the cost of dividing the requests among three connections, which a baseline
// with one group per node has too.
func compareGroups(ctx context.Context, out io.Writer, groups, rounds int, window time.Duration) error {
	// A server is killed when the thread that started it ends, and each run's lane ends its thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	one, three := []string{host}, []string{host, "127.0.0.2", "127.0.0.3"}
	clusters := []*nullCluster{
		{groups: 1, hosts: one}, {groups: groups, hosts: one},
		{groups: 1, hosts: three}, {groups: groups, hosts: three},
		{groups: len(three), hosts: three}, {groups: groups, hosts: three},
	}
	for _, c := range clusters {
		for i, addr := range c.hosts {
			s := &server{addr: netip.AddrPortFrom(netip.MustParseAddr(addr), c.port), argv: []string{
				self, "-id", strconv.Itoa(i + 1), "-peers", strings.Join(c.hosts, ","), "-frontend", "common", "-shared", "-raft-groups", strconv.Itoa(c.groups),
			}}
			stop, err := s.start(ctx)
			if err != nil {
				return err
			}
			defer stop()
			c.port = s.addr.Port()
		}
	}
	modes := []loadgen.Mode{loadgen.Closed, loadgen.Open}
	for round := range rounds {
		for _, mode := range modes {
			for turn := range clusters {
				c := clusters[turn^round%2] // each of a pair goes first in turn
				if err := cmp.Or(ctx.Err(), c.load(ctx, mode, window)); err != nil {
					return fmt.Errorf("%d groups on %d nodes, %v loop: %w", c.groups, len(c.hosts), mode, err)
				}
			}
		}
	}
	fmt.Fprintf(out, "client CPU per request (user + system), %d B, %d outstanding or %d req/s; median (min-max) of %d interleaved rounds\n", size, outstanding, openRate, rounds)
	rows := render.Table{{"loop", "nodes", "baseline's groups", "baseline, us", fmt.Sprintf("%d groups, us", groups), "ratio", fmt.Sprintf("target %g", groupsTarget)}}
	for i := 0; i < len(clusters); i += 2 {
		for _, mode := range modes {
			sole, many := clusters[i].cpuUS[mode], clusters[i+1].cpuUS[mode]
			_, soleText := spread(rounds, func(r int) float64 { return sole[r] })
			_, manyText := spread(rounds, func(r int) float64 { return many[r] })
			ratio, ratioText := spread(rounds, func(r int) float64 { return many[r] / sole[r] })
			rows = append(rows, []string{mode.String(), strconv.Itoa(len(clusters[i].hosts)), strconv.Itoa(clusters[i].groups), soleText, manyText, ratioText, met(ratio <= groupsTarget)})
		}
	}
	fmt.Fprint(out, rows.Document().Text(0))
	return nil
}

// load adds the sample of one window.
func (c *nullCluster) load(ctx context.Context, mode loadgen.Mode, window time.Duration) error {
	sys, err := gateway.CommonProduct("null", int(c.port)).Open(ctx, c.hosts)
	if err != nil {
		return err
	}
	defer sys.Close()
	var before, after time.Duration
	rig, err := loadgen.New(loadgen.Config{
		Mode: mode, Threads: outstanding, Rate: openRate, Burst: 1, MaxInflight: 4 * openRate, Lanes: 1, Size: size, Keys: loadgen.DefaultKeys,
		Groups: c.groups, First: requests.ChunkBits, Measure: window, DrainTimeout: patience,
	}, sys.Dial, loadgen.Options{ReadyTimeout: patience, Begin: func(time.Time) { before = ownCPU() }, AfterMeasure: func() { after = ownCPU() }})
	if err != nil {
		return err
	}
	result, err := rig.Run()
	if err != nil {
		return err
	}
	count := result.Run.Measured
	if count.OK != count.Offered {
		return fmt.Errorf("%d of %d requests were acknowledged", count.OK, count.Offered)
	}
	c.cpuUS[mode] = append(c.cpuUS[mode], float64(after-before)/1e3/float64(max(1, count.OK)))
	return nil
}

func ownCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for another first argument
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
