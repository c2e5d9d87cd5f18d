package diagnosis

import (
	"slices"

	"raftrig/internal/check"
	"raftrig/record"
)

const spareCore = "give the client a core or a host of its own"

func (v *view) clientStalled() bool {
	return v.longestAway >= stall && v.longestAway > v.worst/4 || v.away > v.window/10
}

func loadGenerator(v *view) []finding {
	_, crowded := v.fullHost()
	// Other processes can fill the client's host without delaying it.
	bystander := v.lag < v.queue()/4 && slices.ContainsFunc(v.hosts, func(h record.HostShare) bool {
		return slices.Contains(h.Members, 0) && h.Cores > 0 && h.Idle < 1-saturated && h.Run*float64(h.Cores) < saturated
	})
	switch {
	case v.clientBusy != "" && !bystander && (v.pressed() || v.lag > v.mean/2 || v.rate < 0.95*v.offered):
		return []finding{found(LoadGenerator, direct*v.queue(), nil, "the client is saturated: %s", v.clientBusy).fix("%s", v.clientAdvice)}
	case v.clientStalled() && !v.incidental(v.away):
		return []finding{found(LoadGenerator, max(min(v.lag, v.longestAway), v.away/v.window*v.longestAway/2)+tailWeight*v.longestAway, nil, "the client itself stalled for %s", duration(v.away)).
			because("its longest stall took %s, and the slowest request %s", duration(v.longestAway), duration(v.worst)).fix(spareCore)}
	case v.slow() && v.lag > v.mean/2 && v.silence < stall && !crowded:
		return []finding{found(LoadGenerator, v.lag, nil, "the client sends requests %s late", duration(v.lag)).fix(spareCore)}
	}
	return nil
}

// concurrency applies where nothing queues, so that more outstanding requests would be served as fast.
func concurrency(v *view) []finding {
	if !v.loaded || v.slow() || v.stalled() {
		return nil
	}
	f := found(Concurrency, 0, nil, "%.0f outstanding at %s each allow only %.0f req/s", v.rate*v.mean, duration(v.mean), v.rate)
	if normalLatency(v).Result == check.Passed {
		f = f.because("latency is normal, and nothing that was observed is saturated")
	}
	if v.threads > 1 && v.p50 > 1.25*v.floor { // which leaves room for a queue
		f.Summary = "probably too few requests: " + f.Summary
	}
	switch {
	case v.capped > 0.01:
		f.cost = 2 * v.mean
		return []finding{f.because("%s of the requests were dropped at that cap", percent(v.capped)).fix("raise MAX_INFLIGHT to %.0f", 2*v.offered*v.mean+1)}
	case !v.closed:
		return nil
	// The floor's causes come first for one thread, which measures latency, and where a full
	// window may be the reason for a second round trip.
	case v.threads > 1 && v.p50 < 2*v.floor:
		f.cost = 1.1 * v.quorumTrip(v.leader)
	}
	f.standing = floor
	return []finding{f.fix("for more throughput, raise THREADS to %d", 4*v.threads)}
}
