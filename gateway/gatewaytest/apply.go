package gatewaytest

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"raftrig/gateway/internal/conform"
	"raftrig/internal/host/cputime"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// ApplyCost is the APPLY of the nodes for [PaysApply]. It is far above any other cost of a write.
const ApplyCost = 20 * time.Millisecond

// RunApply starts a result of CommonProduct with ApplyCost and further flags, and tests it with PaysApply.
func RunApply(t *testing.T, p clustertest.Product, flags ...string) {
	c := clustertest.New(t, p, append(flags, "--"+record.ApplyUS, strconv.FormatInt(ApplyCost.Microseconds(), 10))...)
	c.Must(c.Local.StartAll())
	var pids []int
	for id := 1; id <= clustertest.Nodes; id++ {
		status, err := c.Local.Status(id)
		c.Must(err)
		pids = append(pids, status.PID)
	}
	c.Until("every node's status", func() string {
		for _, n := range c.Status() {
			if n.Err != nil {
				return n.Err.Error()
			}
		}
		return ""
	})
	PaysApply(t, c.Hosts, portOf(p), pids)
}

// PaysApply fails the test unless the running nodes pass the conformance rule apply, and the kernel
// confirms the CPU time that they report. A server that slept, or only counted, would pass the rule.
func PaysApply(t *testing.T, hosts []string, port int, pids []int) {
	t.Helper()
	used := func() (all []time.Duration) {
		for _, pid := range pids {
			s, _ := cputime.Process{PID: pid}.CPU()
			all = append(all, time.Duration(s*float64(time.Second)))
		}
		return all
	}
	Conform(t, hosts, port, conform.Options{Only: []string{"status"}}) // the start has ended
	before, results := used(), []string(nil)
	Conform(t, hosts, port, conform.Options{Only: []string{"apply"}, Tested: func(o conform.Outcome) { results = append(results, o.Result) }})
	if !slices.Equal(results, []string{"ok"}) || len(pids) != len(hosts) {
		t.Fatalf("the rule's results are %v, for %d processes", results, len(pids))
	}
	for i, after := range used() {
		if least := conform.ApplyWrites * ApplyCost; after-before[i] < least {
			t.Errorf("process %d has used %v of CPU for writes that cost %v", pids[i], after-before[i], least)
		}
	}
}
