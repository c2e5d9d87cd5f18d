package conform

import (
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/gateway"
	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/null"
	"raftrig/gateway/kv"
	"raftrig/record"
)

func TestApplyRule(t *testing.T) {
	var late atomic.Uint64 // the leader's count at its previous status
	for name, c := range map[string]struct {
		want  string
		fault func(node int, r status)
	}{
		"correct": {"ok    apply", func(int, status) {}},
		"a follower skips the work": {"node 3 reports the work for 0 writes", func(node int, r status) {
			if node == 3 {
				r.ApplyWrites, r.ApplyCpuNs = 0, 0
			}
		}},
		"too little work": {"of 50µs each", func(_ int, r status) { r.ApplyCpuNs /= 1 << 20 }},
		"the work follows the acknowledgement": {"node 1 reports the work for 0 writes", func(node int, r status) {
			if node == 1 {
				r.ApplyWrites = late.Swap(r.ApplyWrites)
			}
		}},
		"a warm-up's mark becomes part of the key": {"the bit of a JIT warm-up", func(_ int, r status) { r.Jit = &pb.Jit{WarmupWrites: true} }},
		"no cost": {"n/a   apply", func(_ int, r status) { delete(r.Settings, record.ApplyUS) }},
	} {
		state, cost := kv.New(), kv.NewCost(50*time.Microsecond)
		state.SetCost(cost)
		g := &group{Replica: null.New(state), now: gateway.Leadership{Leader: 1, Term: 1}, size: 3}
		var addrs []netip.AddrPort
		for id := 1; id <= g.size; id++ {
			o := serverOptions(id, state)
			o.Cost, o.Settings[record.ApplyUS] = cost, "50"
			addrs = append(addrs, fault{response: on(c.fault)}.proxy(t, id, run(t, gateway.NewServer(member{g, id}, o))))
		}
		var out strings.Builder
		err := Run(t.Context(), addrs, Options{Only: []string{"apply"}}, &out)
		if !strings.Contains(out.String(), c.want) || (err != nil) != strings.HasPrefix(out.String(), "FAIL") {
			t.Errorf("%s: %v: expected %q in: %s", name, err, c.want, &out)
		}
	}
}
