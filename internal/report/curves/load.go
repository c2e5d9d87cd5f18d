package curves

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/results"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// Load describes what the sweeps have in common: the requests, the cluster and its conditions.
func (s Set) Load() string {
	if len(s.Sweeps) == 0 {
		return ""
	}
	shared := s.Sweeps[0].facts()
	for _, w := range s.Sweeps[1:] {
		own := w.facts()
		shared = results.Where(shared, func(fact string) bool { return slices.Contains(own, fact) })
	}
	if len(shared) == 0 {
		return ""
	}
	return "Measured with " + strings.Join(shared, ", ") + "."
}

var logs = map[string]string{record.Memory: "the log in memory", record.Written: "a log that is written but not synced", record.Synced: "a synced log"}

// facts come from the rows' settings, and from a record where those are not in words.
func (w Sweep) facts() (all []string) {
	id := w.Settings
	add := func(known bool, fact string) {
		if known && fact != "" {
			all = append(all, fact)
		}
	}
	add(id["nodes"] != "", strings.Replace(id["nodes"]+" ", " ", " nodes ", 1))
	add(true, results.RaftGroups(id))
	add(id["size"] != "", "values of "+id["size"]+" B")
	add(id["burst"] != "" && id["burst"] != "1", "bursts of "+id["burst"])
	add(id["arrival"] == "poisson", "Poisson arrivals")
	add(true, logs[id["durable"]])
	if run := w.sample(); run != nil {
		add(run.Knobs.Workload != "", "the workload "+run.Knobs.Workload)
		add(run.Knobs.Reads > 0, fmt.Sprintf("%.3g%% %s reads", 100*run.Knobs.Reads, run.Knobs.Consistency))
		all = append(all, run.Variations()...)
		all = append(all, place(run)...)
	}
	return results.Map(all, strings.TrimSpace)
}

func place(run *record.Run) (facts []string) {
	var host []string
	if e := run.Environment; e.Cores > 0 && e.CPU != "" {
		host = []string{fmt.Sprintf("all on %s of %s", plural.Count(e.Cores, "core"), e.CPU)}
	}
	c := run.Conditions
	switch {
	case c == nil && run.Cluster.Topology == "local":
		return append([]string{"loopback"}, host...)
	case c == nil && run.Cluster.Topology != "":
		return []string{"the topology " + run.Cluster.Topology}
	case c == nil:
		return nil
	}
	for name, us := range map[string][]float64{"round trips": c.RTTUS, "syncs": c.SyncUS} {
		if len(us) > 0 && slices.Max(us) > 0 {
			facts = append(facts, "emulated "+name+" of "+strings.Join(results.Distinct([]float64{slices.Min(us), slices.Max(us)}, milliseconds), " to ")+" ms")
		}
	}
	slices.Sort(facts)
	others := results.Where(c.Options(), func(o string) bool { return !strings.HasPrefix(o, "RTT=") && !strings.HasPrefix(o, "SYNC_LATENCY=") })
	return slices.Concat(facts, others, host)
}

func milliseconds(us float64) string { return fmt.Sprintf("%.4g", us/1e3) }

// method says what a figure is.
func (s Set) method() string {
	var counts []int
	var windows []float64
	for _, w := range s.Sweeps {
		counts = append(counts, results.Map(w.Points, func(p zone.Point) int { return p.Runs })...)
		for _, row := range w.Rows {
			windows = append(windows, row.MeasureS)
		}
	}
	window := fmt.Sprintf(" of %.3g s.", results.Median(windows))
	if slices.Max(counts) == 1 {
		return "Each figure is one run" + window
	}
	return "Each figure is the median of " + listing.Join(slices.Compact([]int{slices.Min(counts), slices.Max(counts)}), " to ") + " runs" + window
}
