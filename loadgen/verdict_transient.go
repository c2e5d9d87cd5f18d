package loadgen

import (
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/record"
)

const (
	// A window is clearly in its transient if its throughput is this share below that of its last
	// third, or if its latency, which varies much more, is this many times that of its last third.
	transientShortfall, transientLatency = 0.2, 2.0
	// Below fewest seconds, chance can make such a rise. A node must then also have grown by this much.
	supportingGrowth = 64 << 20
	// A node that is still filling its memory is uniformly slow, so this growth suffices by itself.
	// It is above the heap that a server fills with small values, at little cost.
	fillingGrowth, fillingPerSecond = 256 << 20, 32 << 20
	// usualWarmupS is the client's default.
	usualWarmupS = 10
)

// judgeCompilers rejects the figures of cold JVMs. A fault script restarts nodes cold anyway, and
// its run shows outages and safety instead of speed. A failure makes warm JVMs compile again, so
// their relapse does not excuse it.
func judgeCompilers(run *record.Run, earlier record.Verdict, fail func(code string, value, limit float64, format string, args ...any)) {
	if j := run.JIT; j != nil && j.Cold != "" && run.Script == "" && !(j.Relapsed && earlier.Failed()) {
		fail("cold", j.BusyShare, 0, "the JVMs were cold: %s", j.Cold)
	}
}

// judgeTransient rejects a window that began before the cluster had reached its steady state. A cold
// JVM has its own reason.
func judgeTransient(run *record.Run, fail func(code string, value, limit float64, format string, args ...any)) {
	s := run.Settling
	if s == nil || !run.Steady() || run.Cold() != "" {
		return
	}
	needed, orElse := max(usualWarmupS, math.Ceil(run.Knobs.WarmupS+run.MeasuredS)), "leave it unset"
	if s.Awaited {
		orElse = "run again on the same cluster"
	}
	const remedy = ": use WARMUP=%.0fs, or %s"
	window, end, rising := speedUp(run)
	switch open := run.Knobs.Mode == Open.String(); {
	case rising && open && end > transientLatency*window:
		fail("transient", end/window, transientLatency, "the cluster was still warming up: latency was %s in the window, and %s in its last third"+remedy,
			human(1/window), human(1/end), needed, orElse)
	case rising && !open && window < (1-transientShortfall)*end:
		fail("transient", 1-window/end, transientShortfall, "the cluster was still warming up: it answered %.0f/s in the window, and %.0f/s in its last third"+remedy,
			window, end, needed, orElse)
	case s.Filling && s.GrownBytes >= fillingGrowth && float64(s.GrownBytes) >= fillingPerSecond*run.MeasuredS:
		fail("transient", float64(s.GrownBytes), fillingGrowth, "the cluster was still warming up: node %d took %d MiB of new memory within the window"+remedy,
			s.Node, s.GrownBytes>>20, needed, orElse)
	}
}

// speedUp returns the speed of the whole window and of its last third: a closed loop's throughput,
// or the inverse of an open loop's latency. rising means that the run had never been near that final
// speed before the window's second third. A dip, as from a snapshot, follows seconds that were.
func speedUp(run *record.Run) (window, end float64, rising bool) {
	open := run.Knobs.Mode == Open.String()
	speed := func(s record.Second) float64 {
		if open && s.MeanUS > 0 {
			return 1 / s.MeanUS
		}
		return float64(s.OK)
	}
	seconds := whole(run)
	n := len(seconds)
	if n < 3 {
		return 0, 0, false
	}
	speeds := results.Map(seconds, speed)
	window, end = mean(speeds), results.Median(speeds[n-n/3:])
	if open {
		window = results.Median(speeds) // one stall dominates a second's mean latency
	}
	early := results.Where(run.Series, func(s record.Second) bool { return s.Second < seconds[n/3].Second })
	supported := run.Settling.GrownBytes >= supportingGrowth || n >= fewest && results.Trend(speeds) > 2.33
	return window, end, supported && window > 0 && slices.Max(results.Map(early, speed)) < (1-transientShortfall)*end
}
