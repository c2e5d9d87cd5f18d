package etcd

import "raftrig/internal/results/signals"

const (
	// alarmsMetric exists from 3.6, but only for an alarm that was raised since the member started.
	// It rises with each request that raises the alarm, and falls by only one when that is disarmed.
	// So it can stay positive until the member restarts.
	alarmsMetric = "etcd_debugging_server_alarms"
	// nearlyFull is the share of the quota from which a refused write is taken to have exceeded it.
	nearlyFull = 0.9

	alarmsNow = "sum $by(" + alarmsMetric + "{$targets})"
	// alarmExpr is positive when the gauge rises or appears, and while it is positive and all puts are refused.
	alarmExpr = "(" + alarmsNow + " > (sum $by(" + alarmsMetric + "{$targets} offset $range) or 0*sum $by(" + hasLeaderMetric + "{$targets} offset $range)))" +
		" or ((" + alarmsNow + ` and sum $by(rate(grpc_server_handled_total{grpc_code=~"ResourceExhausted|DataLoss",$targets}[$range])) > 0)` +
		" unless sum $by(rate(" + putsMetric + "{$targets}[$range])) > 0)"
)

// gaugeShows reports whether the gauge shows an alarm on page i of one member's pages. A positive
// value may be left over, so it counts only if the gauge rose to it and no put has succeeded since.
func gaugeShows(alarm string, pages []*storedPage, i int) bool {
	value, first := pages[i].alarms[alarm], i
	for first > 0 && pages[first-1].alarms[alarm] == value {
		first--
	}
	if first == 0 || pages[first-1].alarms[alarm] > value {
		return false
	} else if first == i {
		return true // it has just risen
	}
	for j := first + 1; j < len(pages) && pages[j].alarms[alarm] == value; j++ {
		if pages[j].puts > pages[j-1].puts {
			return false
		}
	}
	return true
}

// inferAlarms reports an alarm on page i > 0 only on evidence for it or against it. Either alarm stops all puts.
func inferAlarms(pages []*storedPage, i int) {
	p, was := pages[i], pages[i-1]
	size, accepts := p.status[signals.StateBytes], p.puts > was.puts
	refuses := func(code string) bool { return !accepts && p.refused(code) > was.refused(code) }
	uses := func(share float64) bool { return p.quota > 0 && size >= share*p.quota }
	full := gaugeShows("NOSPACE", pages, i) || !accepts && uses(1) || refuses("ResourceExhausted") && (p.alarms["NOSPACE"] > 0 || uses(nearlyFull))
	corrupt := gaugeShows("CORRUPT", pages, i) || refuses("DataLoss") && p.alarms["CORRUPT"] > 0
	for signal, raised := range map[string]bool{signals.NoSpace: full, signals.Corrupt: corrupt} {
		if raised || accepts {
			p.status[signal] = signals.OneIf(raised)
		}
	}
}

// refused counts the writes that ended with a gRPC code.
func (p *storedPage) refused(code string) float64 {
	return p.failed.of("Put: "+code).count + p.failed.of("Txn: "+code).count
}
