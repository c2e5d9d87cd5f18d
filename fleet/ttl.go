package fleet

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"raftrig/fleet/internal/agent"
	"raftrig/fleet/internal/output"
	"raftrig/fleet/internal/wire"
)

// keep has all hosts stay while a client runs, those too that take no part: each call says
// to a host that it is used. The first is in a run's warm-up, and none in what only asks.
func (f *Fleet) keep(ctx context.Context) (end func()) {
	hosts := f.inv.Every()
	return agent.Every(ctx, agent.UseEvery()/120, func(ctx context.Context) {
		_, _ = each(hosts, func(n Node) (wire.Reply, error) { return f.do(ctx, n, wire.Request{Verb: "status"}) })
	})
}

// Stays says for how long the hosts stay when nobody uses them any more: the least of
// those that tell. It is "" where none does.
func (f *Fleet) Stays(ctx context.Context) string {
	if f.ssh == nil {
		return ""
	}
	least, records := int64(math.MaxInt64), 0
	all, _ := each(f.Nodes, func(n Node) (string, error) {
		var out output.Tail
		_, _ = f.do(ctx, n, wire.Request{Verb: "run", Command: Command{Argv: []string{agent.TtlProgram}}, Stdout: &out})
		return out.String(), nil
	})
	for _, said := range all {
		var s int64
		var n int
		if got, _ := fmt.Sscan(said, &s, &n); got > 0 {
			least, records = min(least, s), records+n
		}
	}
	return staysText(least, records)
}

// staysText is of hosts that end in so many seconds, and have records that were not
// brought home.
func staysText(seconds int64, records int) string {
	switch {
	case seconds == math.MaxInt64:
		return ""
	case records > 0:
		return "the fleet's TTL has expired, but it has unfetched records: make PRODUCT.pull"
	case seconds > 10*366*24*3600:
		return "the fleet runs until make destroy"
	}
	left := time.Duration(seconds) * time.Second
	if left > time.Minute {
		left = left.Round(time.Minute)
	}
	return fmt.Sprintf("the fleet terminates in %s, unless it is used: make extend", strings.Replace(left.String(), "m0s", "m", 1))
}
