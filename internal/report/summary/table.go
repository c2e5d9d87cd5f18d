package summary

import (
	"cmp"
	"fmt"
	"strings"

	"raftrig/internal/render"
	"raftrig/internal/text/display"
	"raftrig/internal/text/plural"
	"raftrig/internal/text/runname"
	"raftrig/record"
)

// Table has runs side by side, a row each, in the order given.
func Table(runs []*record.Run) render.Styled {
	rows := render.Table{{"product", "durable", "load", "answered/s", "p50", "p99", "p99.9", "max", "verdict"}}
	for _, r := range runs {
		load := fmt.Sprintf("%d outstanding", r.Knobs.Threads)
		if r.Knobs.Mode == record.OpenLoop {
			load = fmt.Sprintf("%s %s", Target(r.Knobs), r.Knobs.Arrival)
			if r.Knobs.Burst > 1 {
				load += fmt.Sprintf(", burst %d", r.Knobs.Burst)
			}
		}
		if n := r.Connections(); n > 0 {
			load += ", " + plural.Count(n, "connection")
		}
		if r.Knobs.Reads > 0 {
			load += fmt.Sprintf(", %.3g%% reads", 100*r.Knobs.Reads)
		}
		if n := len(r.Spikes); n > 0 {
			load += ", " + plural.Count(n, "spike")
		}
		if r.Script != "" && (len(r.Faults) > 0 || len(r.Spikes) == 0) {
			load += ", with faults"
		}
		if u := upkeepOf(r); u.snapshots > 0 {
			load += fmt.Sprintf(", %s%s", plural.Count(u.snapshots, "snapshot"), u.cost())
		}
		if r.Rig.Library {
			load += ", through a client library"
		}
		rows = append(rows, []string{name(r), servers(r), r.Knobs.Mode + ", " + load, fmt.Sprintf("%.0f", r.Throughput()),
			percentile(r.Latency, 50), percentile(r.Latency, 99), percentile(r.Latency, 99.9), percentile(r.Latency, 100), judged(r)})
	}
	return render.Styled{Rows: rows, First: 3, End: len(rows[0]) - 1}
}

// Costs has what runs took from their servers, a row each, and what the
// servers' upkeep of their logs did to the requests.
func Costs(runs []*record.Run) render.Styled {
	rows := render.Table{{"product", "durable", "answered/s", "p50, p99, max", "snapshots", "p99 during snapshots, otherwise",
		"CPU per request: leader, follower", "I/O per request: disk, replication", "MB per node, growth", "verdict"}}
	for _, r := range runs {
		snapshots, cpu, bytes, memory := "-", "-", "-", "-"
		u := upkeepOf(r)
		if u.during != "" {
			snapshots = u.during + ", " + u.otherwise + u.scope
		}
		leader, other, sent, costKnown := r.Cost()
		if costKnown {
			disk, between := bytesPerRequest(r, sent, "-")
			cpu, bytes = display.Latency(leader)+", "+display.Latency(other), disk+", "+between
		}
		if most, grown := r.Memory(); most > 0 || costKnown {
			memory = fmt.Sprintf("%.0f, %+.0f", float64(most)/1e6, float64(grown)/1e6)
		}
		latency := percentile(r.Latency, 50) + ", " + percentile(r.Latency, 99) + ", " + percentile(r.Latency, 100)
		rows = append(rows, []string{name(r), r.Cluster.Durable, fmt.Sprintf("%.0f", r.Throughput()), latency,
			fmt.Sprint(u.snapshots), snapshots, cpu, bytes, memory, judged(r)})
	}
	return render.Styled{Rows: rows, First: 2, End: len(rows[0]) - 1}
}

func name(r *record.Run) string {
	product := cmp.Or(r.Cluster.Versions[r.Product], r.Product)
	if r.Name == "" {
		return product
	}
	return fmt.Sprintf("%s (%s)", product, runname.Clean(r.Name))
}

// judged is the verdict, with the reasons' codes.
func judged(r *record.Run) string {
	switch {
	case !r.Verdict.Valid:
		return strings.TrimSpace("INVALID: " + strings.Join(r.Verdict.Codes(), " "))
	case r.Cold() != "":
		return r.Verdict.Word() + " cold"
	}
	return r.Verdict.Word()
}
