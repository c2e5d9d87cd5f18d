package results

import "raftrig/record"

// A record's series ranks only the acknowledged requests. In an outage, those are the few fast
// ones from before it, so outputs show a series through these functions. A percentile that
// is longer than its interval stays: it is of requests that waited through the outage, and without
// it the spike would vanish.

const secondUS = 1e6

// ShownSecond returns s with 0 for each percentile that falls among the requests that failed or
// were overdue when the second ended. burst is the number of requests that are scheduled together.
func ShownSecond(s record.Second, burst int) record.Second {
	// That many requests can be younger than p99, with a margin for uneven arrivals.
	recent := int64(2*float64(s.Offered)*s.P99US/secondUS) + int64(max(1, burst))
	unserved := s.Failed + s.Lost + s.Dropped + max(0, s.InFlight-recent)
	s.P50US, s.P99US = ifServed(50, s.P50US, secondUS, s.OK, unserved), ifServed(99, s.P99US, secondUS, s.OK, unserved)
	return s
}

// ShownTenth is ShownSecond for one of a run's tenths, which must lie within its series. A tenth
// does not count what is outstanding, so before a gap in the replies its shortfall is overdue.
func ShownTenth(r *record.Run, i int) record.Tenth {
	t := r.Tenths[i]
	unserved := t.Errors
	if i+1 < len(r.Tenths) && r.Tenths[i+1].OK == 0 {
		unserved = max(unserved, r.Series[i/10].Offered/10-t.OK)
	}
	usual, _ := r.Latency.At(50) // between regions, it can exceed a tenth
	spike := min(secondUS/10+2*usual.US, secondUS)
	t.P50US, t.P99US = ifServed(50, t.P50US, spike, t.OK, unserved), ifServed(99, t.P99US, spike, t.OK, unserved)
	return t
}

func ifServed(rank int64, us, spikeUS float64, served, unserved int64) float64 {
	if us < spikeUS && 100*served < rank*(served+unserved) {
		return 0
	}
	return us
}

// Withheld reports whether a distribution has a percentile, but from too few requests to show it.
func Withheld(d record.Distribution, rank float64) bool {
	_, has := d.At(rank)
	_, shown := d.Figure(rank)
	return has && !shown
}
