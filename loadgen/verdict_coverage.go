package loadgen

import "raftrig/record"

const (
	// readingSlackS is how late a reading may always be: the resolution at which bursts of other work are detected.
	readingSlackS = 0.1
	// overrunShare of the window may pass before the closing reading. The time after the load dilutes a
	// host's shares, but hides nothing, and on a fleet it includes an ssh request.
	overrunShare = 0.5
)

// judgeCoverage rejects a window that a host's counters do not describe. Other processes may have had
// all of the time that the readings missed, so their limit applies to that time.
func judgeCoverage(run *record.Run, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	const remedy = ": use a less busy host, or a longer window"
	if run.MeasuredS <= 0 || l.Others >= 1 {
		return
	}
	// A run ends early because it has used the error budget of the whole planned window.
	windowS := run.MeasuredS
	if run.SLO != nil && run.SLO.EndedAtS > 0 {
		windowS = max(windowS, run.Knobs.MeasureS)
	}
	for _, h := range run.Hosts {
		missed, overrun := h.MissedS/windowS, h.OverrunS/windowS
		if h.MissedS >= run.MeasuredS { // nothing is known about this host
			missed = 1
		}
		if h.MissedS > readingSlackS && missed > l.Others {
			fail("coverage", missed, l.Others, "the CPU readings%s missed %s of the window (limit %s)"+remedy, onHost(run, h), percent(missed), percent(l.Others))
		} else if h.OverrunS > Notice.Seconds() && overrun > overrunShare {
			fail("coverage", overrun, overrunShare, "the CPU readings%s ended %s after the window of %s"+remedy, onHost(run, h), human(1e6*h.OverrunS), human(1e6*windowS))
		}
	}
}
