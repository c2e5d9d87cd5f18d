package loadgen

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/record"
)

// spareCores is how many idle ones make it likely that others did not stand in the
// run's way: more than a small host has.
const spareCores = 4

// burstFactor is how far above the limit for other processes a burst must peak to count
// against a run. Raising that limit therefore tolerates bursts too.
const burstFactor = 3

// judgeHosts checks the hosts for CPU contention in the measured window.
func judgeHosts(run *record.Run, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	for _, h := range run.Hosts {
		where := onHost(run, h)
		switch b := burstsOf(run, h); {
		case !contended(h):
		case h.Others > l.Others:
			fail("others", h.Others, l.Others, "other processes used %s of the CPU%s (limit %s): stop them and run again", percent(h.Others), where, percent(l.Others))
		case b != nil && b.S > l.Others*h.SpanS && b.Peak > burstFactor*l.Others:
			fail("others", b.S/h.SpanS, l.Others, "%s, %s of the window (limit %s): stop them and run again",
				describeBursts(b, where), percent(b.S/h.SpanS), percent(l.Others))
		}
		if h.Stolen > l.Stolen {
			todo := "use a less busy machine"
			if slices.Contains(h.Members, 0) && run.Knobs.Idle != "poll" {
				todo = "use IDLE=poll (requires root) or a less busy machine"
			}
			fail("stolen", h.Stolen, l.Stolen, "CPU steal was %s%s (limit %s): %s", percent(h.Stolen), where, percent(l.Stolen), todo)
		}
		if h.Throttled > l.Throttled {
			fail("throttled", h.Throttled, l.Throttled, "a CPU quota withheld %s of the CPU%s (limit %s): raise the cgroup's quota",
				percent(h.Throttled), where, percent(l.Throttled))
		}
		// The traffic of a run on one host does not pass its network interface.
		if h.NetworkThrottled > l.Throttled && len(run.Hosts) > 1 {
			fail("network", h.NetworkThrottled, l.Throttled, "EC2 throttled %s of the packets%s (limit %s): use a larger or network-optimized instance type, or lower RATE or SIZE",
				percent(h.NetworkThrottled), where, percent(l.Throttled))
		}
	}
}

// contended reports whether other processes are known apart from the run and competed with it.
func contended(h record.HostShare) bool { return !h.Blind && h.Idle*float64(h.Cores) < spareCores }

func onHost(run *record.Run, h record.HostShare) string {
	if len(run.Hosts) > 1 {
		return " on the host of " + h.Title()
	}
	return ""
}

// burstsOf a host, if they matter. Injecting a fault and restarting a node are bursts too.
func burstsOf(run *record.Run, h record.HostShare) *record.Bursts {
	if !contended(h) || len(run.Faults) > 0 {
		return nil
	}
	return h.Bursts
}

func describeBursts(b *record.Bursts, where string) string {
	count := fmt.Sprintf("%d bursts", b.Count)
	if b.Count == 1 {
		count = "1 burst"
	}
	return fmt.Sprintf("other processes used up to %.0f %% of the CPU%s in %s totaling %.1f s", 100*b.Peak, where, count, b.S)
}

// hostNotes reports bursts of other work that did not invalidate the run, and CPU
// restrictions on the servers, which may be deliberate.
func hostNotes(run *record.Run, reasons []record.Reason) (notes []string) {
	invalid := slices.ContainsFunc(reasons, func(r record.Reason) bool { return r.Code == "others" })
	var restrictions []string
	nodes := map[string][]string{}
	for _, h := range run.Hosts {
		if b := burstsOf(run, h); b != nil && !invalid {
			notes = append(notes, describeBursts(b, onHost(run, h))+": tail latency may be inflated")
		}
		if h.NetworkThrottled > 0 && len(run.Hosts) > 1 && !slices.ContainsFunc(reasons, func(r record.Reason) bool { return r.Code == "network" }) {
			notes = append(notes, fmt.Sprintf("EC2 throttled %s of the packets%s: tail latency may be inflated", percent(h.NetworkThrottled), onHost(run, h)))
		}
		for _, r := range h.Restrictions {
			text := describeRestriction(r)
			if nodes[text] == nil {
				restrictions = append(restrictions, text)
			}
			nodes[text] = append(nodes[text], fmt.Sprint(r.Node))
		}
	}
	for _, text := range restrictions {
		notes = append(notes, fmt.Sprintf("CPU restriction on node %s: %s", strings.Join(nodes[text], ", "), text))
	}
	if n := run.Cluster.RemoteLeader(); n != nil && run.Script == "" {
		notes = append(notes, fmt.Sprintf("the leader, node %d, was in %s and not in the client's zone: latency includes an extra cross-zone round trip", n.ID, n.Zone))
	}
	return notes
}

func describeRestriction(r record.CPURestriction) string {
	var parts []string
	if r.Cores > 0 {
		parts = append(parts, fmt.Sprintf("pinned to %d of %d cores", r.Cores, r.OfCores))
	}
	if r.QuotaCores > 0 {
		parts = append(parts, fmt.Sprintf("cgroup quota of %.3g cores", r.QuotaCores))
	}
	if r.Nice > 0 {
		parts = append(parts, fmt.Sprintf("nice %d", r.Nice))
	}
	return strings.Join(parts, ", ")
}
