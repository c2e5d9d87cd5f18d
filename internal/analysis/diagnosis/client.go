package diagnosis

import (
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/record"
)

// These rules find that raftrig's own client was the limit.

const spareCore = "give the client a core or a host of its own"

// stalledClient needs no other symptom if the stalls have distorted the load.
func stalledClient(e evidence.Evidence) []finding {
	c := e.Client
	if !c.Stalled() || !stalling(e) && !c.DistortedLoad() || incidentalToOverload(e, c.StalledTime) {
		return nil
	}
	// The requests that are due during a stall wait for half of it on average.
	meanDelay := max(min(c.MeanLag, c.LongestStall), c.StalledTime/e.Signals.Duration()*c.LongestStall/2)
	return only(found(LoadGenerator, nil, "the client itself stalled for %s", duration(c.StalledTime)).
		because("its longest stall took %s, and the slowest request %s", duration(c.LongestStall), duration(e.Latency.Max)).
		withAdvice(spareCore).withCost(meanDelay + tailWeight*c.LongestStall))
}

// saturatedClient excuses a punctual client whose host is full only of other processes.
func saturatedClient(e evidence.Evidence) []finding {
	punctual := e.Client.MeanLag < evidence.SignificantShare*e.QueueTime()
	filledByOthers := slices.ContainsFunc(e.Hosts.All, func(h record.HostShare) bool {
		coresOfRun := h.Run * float64(h.Cores)
		return slices.Contains(h.Members, 0) && h.Cores > 0 && evidence.HostFull(h) && coresOfRun < evidence.Saturation
	})
	if e.Client.Saturation == "" || punctual && filledByOthers {
		return nil
	}
	return only(found(LoadGenerator, nil, "the client is saturated: %s", e.Client.Saturation).withAdvice("%s", e.Client.Remedy))
}

// lateSends finds a client whose schedule lag is most of the latency. One that waits for a full
// host's cores is left to busyHost, and one that catches up after a stall to that stall.
func lateSends(e evidence.Evidence) []finding {
	mostlyLag := e.Client.MeanLag > majorShare*e.Latency.Mean
	if !e.Slow() || !mostlyLag || e.Hosts.AnyFull() || e.Latency.LongestGap >= evidence.Stall {
		return nil
	}
	return only(found(LoadGenerator, nil, "the client sends requests %s late", duration(e.Client.MeanLag)).withAdvice(spareCore))
}

// Advice multiplies THREADS by threadsStep, and gives MAX_INFLIGHT inflightHeadroom times the
// requests that the offered rate keeps outstanding. Empirical.
const threadsStep, inflightHeadroom = 4, 2

// concurrencyLimit is the answer where latency is normal and nothing is saturated, so that more
// outstanding requests would be served as fast. Their number follows from Little's law.
func concurrencyLimit(load evidence.Load, latency evidence.Latency) finding {
	mean := latency.Mean
	f := found(Concurrency, nil, "%.0f outstanding at %s each allow only %.0f req/s", load.Rate*mean, duration(mean), load.Rate)
	if load.ClosedLoop {
		return f.withAdvice("for more throughput, raise THREADS to %d", threadsStep*load.Threads)
	}
	return f.because("%s of the requests were dropped at that cap, and latency is normal", percent(load.Capped)).
		withAdvice("raise MAX_INFLIGHT to %.0f", inflightHeadroom*load.Offered*mean+1).withCost(mean)
}
