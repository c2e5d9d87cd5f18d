package summary

import (
	"fmt"
	"io"

	"raftrig/internal/text/display"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// resources prints what the clients and servers used, and how the hosts' CPU time was divided.
func resources(w io.Writer, r *record.Run) {
	p := func(format string, args ...any) { fmt.Fprintf(w, format, args...) }
	if r.Knobs.Mode == record.ClosedLoop && r.Little > 0 {
		p("  Little's ratio %.3f (throughput x mean latency / outstanding)\n", r.Little)
	}
	g := r.Rig
	if g.CPUShare > 0 {
		p("  %s\n", rigLine(g))
	}
	for _, c := range r.Clients {
		p("  %s\n", clientLine(c, r.Measured.Offered))
	}
	if r.Groups != nil && r.Measured.OK > 0 {
		p("  %s\n", slowestGroup(r))
	}
	most, grown := r.Memory()
	memory := fmt.Sprintf("memory up to %.0f MB per node (%+.0f MB)", float64(most)/1e6, float64(grown)/1e6)
	if leader, other, sent, ok := r.Cost(); ok {
		disk, between := bytesPerRequest(r, sent, "unknown")
		costs := "  servers: CPU per request %s on the leader, %s per follower; "
		if r.Grouped() {
			costs = "  servers: CPU per request %s on the busiest node, %s per other node; "
		}
		p(costs, display.Latency(leader), display.Latency(other))
		p("I/O per request: disk %s, replication %s; %s\n", disk, between, memory)
	} else if most > 0 {
		p("  servers: %s\n", memory)
	}
	if us := r.Cluster.MeasuredApplyUS(); us > 0 {
		p("  state machine: %s of CPU per write on each node, measured for APPLY=%s\n", display.Latency(us), record.ApplyText(r.Cluster.Apply()))
	}
	for _, h := range r.Hosts {
		p("  %s\n", hostLine(h, len(r.Hosts) > 1))
	}
	if g.AwayS > 0 {
		p("  the client stalled for %s in total, at most %s at a time\n", display.Latency(1e6*g.AwayS), display.Latency(1e6*g.AwayLongestS))
	}
	if g.Backpressure > 0 {
		p("  back-pressure: the send buffer was full %d times; latency includes the wait\n", g.Backpressure)
	}
	if g.OutOfRange > 0 {
		p("  %d values exceeded the histogram's range and count as its maximum\n", g.OutOfRange)
	}
}

// bytesPerRequest formats what the servers wrote to their disks, and what they sent to each other.
func bytesPerRequest(r *record.Run, sent float64, unknown string) (disk, between string) {
	disk, between = unknown, unknown
	if written, known := r.DiskBytes(); known {
		disk = fmt.Sprintf("%.0f B", written)
	}
	if sent >= 1 { // there always are some
		between = fmt.Sprintf("%.0f B", sent)
	}
	return disk, between
}

func rigLine(g record.Rig) string {
	line := "client"
	if g.Library {
		line += " library"
	}
	if g.CPUUSPerRequest > 0 {
		line += fmt.Sprintf(" %.1f us CPU per request,", g.CPUUSPerRequest)
	}
	line += fmt.Sprintf(" %.2f cores; lane on CPU %.0f %%", g.CPUShare, 100*g.LaneCPUShare)
	if g.LaneBusyShare > 0 {
		line += fmt.Sprintf(", busy %.0f %%", 100*g.LaneBusyShare)
	}
	if g.RealTime {
		line += ", real-time priority"
	}
	line += fmt.Sprintf("; GC pauses %d", g.GCPauses)
	if g.GCPauses > 0 {
		line += ", longest " + display.Latency(g.GCPauseMaxUS)
	}
	return line
}

// clientLine describes one of several clients and how well it kept to the schedule.
func clientLine(c record.Client, offered int64) string {
	line := fmt.Sprintf("client %d: %s of the requests", c.Number, percent(float64(c.Measured.Offered)/float64(max(1, offered))))
	for _, lag := range c.Lag.Figures(50, 99) {
		line += fmt.Sprintf(", lag %s %s", lag.Name(), display.Latency(lag.US))
	}
	if c.Rig.CPUShare > 0 {
		line += fmt.Sprintf(", %.2f cores, lane on CPU %.0f %%", c.Rig.CPUShare, 100*c.Rig.LaneCPUShare)
	}
	if k := c.Clock; k != nil {
		line += fmt.Sprintf("; clock offset %+.0f us (+-%.0f us)", k.OffsetUS, k.BoundUS)
	}
	if c.Err != "" {
		line += "; " + c.Err
	}
	return line
}

// hostLine divides a host's CPU time.
func hostLine(h record.HostShare, several bool) string {
	name := "host"
	if several {
		name += " of " + h.Title()
	}
	switch {
	case h.Cores == 0 && h.Accounting != "":
		return fmt.Sprintf("%s: steal %.0f %%; other CPU time is unknown, because IDLE=poll leaves this host no exact counter", name, 100*h.Stolen)
	case h.Cores == 0 && h.SpanS > 0:
		return name + ": the window was too short for CPU accounting"
	case h.Cores == 0:
		return name + ": no CPU accounting available"
	}
	run := fmt.Sprintf("this run %.0f %%, other processes %.0f %%", 100*h.Run, 100*h.Others)
	if h.Blind { // the servers' processes are not known
		run = fmt.Sprintf("client %.0f %%, servers and other processes %.0f %%", 100*h.Run, 100*h.Others)
	}
	line := fmt.Sprintf("%s: %s: %s, kernel %.0f %%, steal %.0f %%, idle %.0f %%", name, plural.Count(h.Cores, "core"), run, 100*h.Kernel, 100*h.Stolen, 100*h.Idle)
	if h.Accounting == record.ByIdleTime {
		line += " (sampled)"
	}
	if h.Throttled > 0 {
		line += fmt.Sprintf("; a CPU quota withheld %.0f %%", 100*h.Throttled)
	}
	return line
}
