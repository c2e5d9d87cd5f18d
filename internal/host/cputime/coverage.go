package cputime

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// Taken is the time of a reading of this host.
func (c Counters) Taken() time.Time {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)
	return time.Now().Add(time.Duration(c.AtS*1e9) - time.Duration(now.Nano()))
}

// Request is the time in which another host took a reading.
type Request struct{ Sent, Answered time.Time }

// Taken estimates when another host, whose clock is unknown, took two readings. The time between
// them is exact, so the quicker request bounds both, however long a third host delayed the other.
func Taken(readings [2]Counters, requests [2]Request) [2]time.Time {
	span := time.Duration((readings[1].AtS - readings[0].AtS) * 1e9)
	earliest := max(0, requests[1].Sent.Sub(requests[0].Sent)-span)
	latest := min(requests[0].Answered.Sub(requests[0].Sent), requests[1].Answered.Sub(requests[0].Sent)-span)
	first := requests[0].Sent.Add((earliest + latest) / 2)
	return [2]time.Time{first, first.Add(span)}
}

// Place sets LateS of a host's two readings, which were taken at those times of a run.
func Place(readings *[2]Counters, taken [2]time.Time, run *record.Run) {
	readings[0].LateS = taken[0].Sub(run.Started).Seconds() - run.Knobs.WarmupS
	readings[1].LateS = taken[1].Sub(run.Started).Seconds() - run.Knobs.WarmupS - run.MeasuredS
}

// IdleS is how long a closing reading that was so late followed the run's last reply.
func IdleS(run *record.Run, lateS float64) float64 { return max(0, lateS-run.DrainedS) }

// Cover records how far the readings of a member's host missed the run's window, and the time under
// load that a node's cost covers. Readings that cover none of the window give no cost.
func Cover(run *record.Run, member int, readings [2]Counters) {
	missedS := min(max(0, readings[0].LateS), run.MeasuredS)
	for i := range run.Hosts {
		if h := &run.Hosts[i]; slices.Contains(h.Members, member) {
			h.MissedS, h.OverrunS = max(h.MissedS, missedS), max(h.OverrunS, readings[1].LateS)
		}
	}
	n := run.Cluster.Node(member)
	if n == nil || n.Cost == nil {
		return
	}
	if n.Cost.SpanS = readings[1].AtS - readings[0].AtS - IdleS(run, readings[1].LateS); n.Cost.SpanS <= 0 || missedS > 0 && missedS == run.MeasuredS {
		n.Cost = nil
	}
}
