package summary

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/explain"
	"raftrig/internal/results/limit"
	"raftrig/internal/text/display"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// conditions prints the emulated or measured network and disks, what a write cost, and how
// accurate the emulator was.
func conditions(w io.Writer, r *record.Run) {
	c, e := r.Conditions, r.Emulation
	switch {
	case c == nil:
		fleetConditions(w, r)
	case !c.Networked() && len(c.SyncUS) == 0:
		return
	default:
		fmt.Fprintf(w, "  conditions: %v%s\n", c, measured(c, e))
		roundTripNote(w, r)
	}
	floor(w, r)
	if text := unitCosts(r); text != "" {
		fmt.Fprintf(w, "  per %s: %s\n", r.CostUnit(), text)
	}
	if c == nil || e == nil || e.Err != "" {
		return
	}
	if c.BitsPerS > 0 {
		fmt.Fprintf(w, "  the busiest link used %.0f%% of BANDWIDTH\n", 100*r.LinkUse())
	}
	diskUse(w, r)
	fmt.Fprintf(w, "  emulator: %.2f cores; error of packets p50 %s, p99 %s", e.Cores, display.Latency(e.PacketError.P50US), display.Latency(e.PacketError.P99US))
	if len(c.SyncUS) > 0 {
		fmt.Fprintf(w, "; of syncs p50 %s, p99 %s", display.Latency(e.SyncError.P50US), display.Latency(e.SyncError.P99US))
	}
	if lost := e.Lost + e.Congested; lost > 0 {
		fmt.Fprintf(w, "; %s lost", plural.Count(int(lost), "packet"))
	}
	fmt.Fprintln(w)
}

func diskUse(w io.Writer, r *record.Run) {
	if r.Conditions.Disk == nil || r.Cluster.Durable == record.Memory || r.Emulation == nil || r.Emulation.Err != "" {
		return
	}
	fmt.Fprintf(w, "  the busiest disk used %.0f%% of DISK", 100*r.DiskUse())
	if why := r.DiskUncounted(); why != "" {
		fmt.Fprintf(w, "; its bytes could not be counted: %s", why)
	} else if x := r.WriteAmplification(); x > 0 {
		fmt.Fprintf(w, "; %.1f disk bytes per byte written", x)
	}
	fmt.Fprintln(w)
}

// fleetConditions prints what a real fleet's floor consists of.
func fleetConditions(w io.Writer, r *record.Run) {
	c := r.Cluster
	leader := c.Node(c.LeaderBefore)
	if leader == nil || leader.Zone == "" && r.Floor() == 0 {
		return
	}
	var rtts, syncs []string
	for _, n := range c.Nodes {
		if us := c.RoundTripUS(leader.ID, n.ID); us > 0 {
			rtts = append(rtts, display.Latency(us))
		}
		if n.Disk != nil {
			syncs = append(syncs, display.Latency(n.Disk.P50US))
		}
	}
	text := strings.TrimSuffix(fmt.Sprintf("leader node %d in %s", leader.ID, leader.Zone), " in ")
	if rtts != nil {
		text += "; its round trips " + strings.Join(rtts, ", ")
	} else if len(c.Nodes) > 1 {
		text += "; for the floor, run raftrig node-rtt first"
	}
	if syncs != nil {
		text += "; syncs " + strings.Join(syncs, ", ")
	}
	fmt.Fprintf(w, "  fleet: %s\n", text)
}

// roundTripNote names the first pair whose measured round trip is off by more than a quarter.
func roundTripNote(w io.Writer, r *record.Run) {
	found := record.Conditions{RTTUS: r.Conditions.MeasuredRTTUS}
	for b := 2; b*(b-1)/2 <= len(found.RTTUS); b++ {
		for a := 1; a < b; a++ {
			got, want := float64(found.RTT(a, b))/1e3, float64(r.Conditions.RTT(a, b))/1e3
			if want == 0 || math.Abs(got-want) <= want/4 {
				continue
			}
			fmt.Fprintf(w, "  note: the round trip between nodes %d and %d measured %s instead of %s (%+.0f%%), including this host's time to wake a process at each end",
				a, b, display.Latency(got), display.Latency(want), 100*(got/want-1))
			if us := r.Cluster.RoundTripUS(a, b); us > 0 {
				fmt.Fprintf(w, "; the shortest between their kernels was %s", display.Latency(us))
			}
			fmt.Fprintln(w)
			return
		}
	}
}

func floor(w io.Writer, r *record.Run) {
	latency, _ := r.Writes()
	us := float64(r.Floor()) / 1e3
	p50, ok := latency.Figure(50)
	if !ok || us == 0 {
		return
	}
	c, parts := r.Conditions, "quorum round trip"
	if c != nil && c.JitterUS > 0 {
		parts += " under jitter"
	}
	if r.Cluster.Durable == record.Synced {
		parts += " plus one sync"
	}
	if r.Cluster.Apply() > 0 {
		parts += " plus APPLY"
	}
	if c == nil && r.Cluster.RemoteLeader() != nil || c != nil && c.ClientAt > 0 && c.RTT(c.ClientAt, r.Cluster.LeaderBefore) > 0 {
		parts += " plus the client's round trip"
	}
	fmt.Fprintf(w, "  floor %s (%s); writes take %s%.2f times that at p50", display.Latency(us), parts, p50.Bound(), p50.US/us)
	if p99, ok := latency.Figure(99); ok {
		fmt.Fprintf(w, ", %s%.2f at p99", p99.Bound(), p99.US/us)
	}
	fmt.Fprintln(w)
}

func measured(c *record.Conditions, e *record.Emulation) (text string) {
	var syncs, parts []string
	for i := 0; e != nil && i < len(e.Syncs); i++ {
		if e.Syncs[i].Count > 0 {
			syncs = append(syncs, display.Latency(e.Syncs[i].MeanUS))
		}
	}
	if len(c.MeasuredRTTUS) > 0 {
		parts = append(parts, "round trips "+measuredTrips(c))
	}
	if syncs != nil {
		parts = append(parts, "syncs "+strings.Join(syncs, ", "))
	}
	if parts == nil {
		return ""
	}
	return "\n  measured: " + strings.Join(parts, "; ")
}

// measuredTrips lists the round trips of all pairs of nodes, or their ranges between and inside zones.
func measuredTrips(c *record.Conditions) string {
	if c.NodeZones == nil {
		return listing.JoinFunc(c.MeasuredRTTUS, ", ", display.Latency)
	}
	found, trips := record.Conditions{RTTUS: c.MeasuredRTTUS}, map[bool][]float64{}
	for b := 2; b*(b-1)/2 <= len(found.RTTUS); b++ {
		for a := 1; a < b; a++ {
			inside := c.ZoneOf(a) == c.ZoneOf(b)
			trips[inside] = append(trips[inside], float64(found.RTT(a, b))/1e3)
		}
	}
	var parts []string
	add := func(us []float64, where string) {
		if us != nil {
			ends := []string{display.Latency(slices.Min(us)), display.Latency(slices.Max(us))}
			parts = append(parts, strings.Join(slices.Compact(ends), " to ")+where)
		}
	}
	add(trips[false], " between zones")
	add(trips[true], " inside one")
	return strings.Join(parts, ", ")
}

func unitCosts(r *record.Run) string {
	if r.Probed() {
		return ""
	}
	var parts []string
	cost, emulated := r.PerRequest(), r.Conditions != nil && r.Emulation != nil && r.Emulation.Err == "" && r.Measured.OK > 0
	syncs, between := "syncs", "between sites"
	if !emulated {
		syncs, between = "disk flushes", "of TCP payload between nodes"
	}
	switch counted := emulated && len(r.Conditions.SyncUS) > 0 || !emulated && cost.Syncs > 0; {
	case counted && r.Grouped():
		parts = append(parts, fmt.Sprintf("%.3g %s per node", cost.Syncs/float64(len(r.Cluster.Nodes)), syncs))
	case counted:
		parts = append(parts, fmt.Sprintf("%.3g %s on the leader, %.3g per follower", cost.LeaderSyncs, syncs, (cost.Syncs-cost.LeaderSyncs)/float64(max(1, len(r.Cluster.Nodes)-1))))
	}
	if cost.Packets > 0 {
		parts = append(parts, fmt.Sprintf("%.3g packets and %.0f B %s", cost.Packets, cost.Bytes, between))
	}
	return strings.Join(parts, "; ")
}

// writeLimit says whether the result is the product's or a host's, unless the diagnosis of a closed loop does.
// A saturated resource is a limit only if the diagnosis agrees, because a load may fill one and still be sustained.
func writeLimit(w io.Writer, r *record.Run) {
	busy, _ := r.CPULimited()
	causes := explain.Run(r).Causes
	switch by := limit.Of(r); {
	case by == limit.ByUnknown, slices.ContainsFunc(causes, func(c record.Cause) bool { return c.Limit }):
	case r.Measured.DroppedCap > 0 && causes[0].Name == diagnosis.Concurrency:
		fmt.Fprintf(w, "  limited by MAX_INFLIGHT: the product sustains at least %s req/s\n", perSecond(r.Throughput()))
	case by != limit.ByProduct && !confirms(causes, by, r):
		saturation(w, by)
	case by == limit.ByLink:
		fmt.Fprintln(w, "  limited by BANDWIDTH: a link was full")
	case by == limit.ByClient:
		fmt.Fprintf(w, "  limited by the client: the product sustains at least %s req/s\n", perSecond(r.Throughput()))
	case by == limit.ByBuffers:
		fmt.Fprintf(w, "  limited by socket buffers: the product sustains at least %s req/s\n", perSecond(r.Throughput()))
	case by == limit.ByHost:
		fmt.Fprintf(w, "  limited by the host's CPU: the product sustains at least %s req/s\n", perSecond(r.Throughput()))
	case r.Knobs.Mode == record.ClosedLoop && busy:
		fmt.Fprintln(w, "  limited by the product at this number of outstanding requests: the host was busy, but added little to the latency")
	case r.Knobs.Mode == record.ClosedLoop:
		fmt.Fprintln(w, "  limited by the product at this number of outstanding requests: the host had CPU to spare")
	}
}

// confirms reports whether a diagnosis names the saturated part of the test setup, or leaves it a shortfall to explain.
func confirms(causes []record.Cause, by string, r *record.Run) bool {
	fellShort := r.Throughput()*r.MeasuredS < 0.99*float64(max(r.Measured.Offered, r.Measured.OK))
	return fellShort && causes[0].Name == diagnosis.Unknown ||
		slices.ContainsFunc(causes, func(c record.Cause) bool { return c.Name == diagnosis.LimitCause(by) })
}

// saturation qualifies the latencies of a run in which the test setup was full without being its limit.
func saturation(w io.Writer, by string) {
	if by == limit.ByHost || by == limit.ByClient {
		fmt.Fprintf(w, "  the %s was saturated, so the latencies are upper bounds\n", by)
	}
}
