package evidence

// Baseline is the latency that this cluster's syncs and round trips justify. A step that was not
// observed counts as 0.
type Baseline struct {
	// Floor is the least latency of a write: the client's round trip, the round trip and the sync of
	// the fastest quorum, and APPLY. It is 0 if unknown.
	Floor float64
	// NormalP50 and NormalP99 are the highest percentiles that are no symptom.
	NormalP50, NormalP99 float64
	// CostlyStep is the time from which a sync or a round trip is itself a cause.
	CostlyStep float64
}

const (
	// A write may wait for the previous append, and for a sync in progress at each of several steps.
	// The products take up to 1.6 round trips and 6 syncs on a healthy cluster.
	NormalRoundTrips, NormalSyncs = 2, 6
	// With APPLY, a write may wait for the write or the burst before its own.
	normalApplies = 2
	// timePerByte and timePerRequest allow for large values and for bursts. Empirical.
	timePerByte, timePerRequest = 30e-9, 20e-6
	// noticeableTail is for p99 what Noticeable is for the median. Empirical.
	noticeableTail = 0.050
	// comfortRatio is the comfort zone's limit for p99 over p50. A lower p99 follows from the median.
	comfortRatio = 3
	// A percentile has clearly risen over that of a sweep's lighter loads from these factors on.
	// p99 varies more between runs. Empirical.
	medianRise, tailRise = 1.5, 2
	// timeSlice is how long Linux may let another thread keep a core: one tick at 250 Hz.
	timeSlice = 0.004
)

// floorOf is 0 if the leader or all steps of a commit are unknown.
func floorOf(path WritePath, applyCost float64) float64 {
	commit := path.CommitTime()
	if commit <= 0 || path.leader == 0 {
		return 0
	}
	return path.ClientRTT() + commit + applyCost
}

// justifiedLatency is the most that the steps of a write take on a healthy cluster.
func justifiedLatency(path WritePath, load Load, applyCost float64) float64 {
	sync := max(path.disks.BaseSyncTime(path.leader), path.members.QuorumTime(path.disks.BaseSyncTime))
	steps := path.ClientRTT() + NormalRoundTrips*path.QuorumRTT() + NormalSyncs*sync +
		timePerByte*load.MeanSize + timePerRequest*float64(load.Burst)
	return steps + normalApplies*applyCost*float64(max(1, load.Burst))
}

// newBaseline allows a noticeable delay beyond the justified latency. A missed SLO shows that the
// user notices less, and lowers the thresholds.
func newBaseline(floor, justified float64, latency Latency) Baseline {
	b := Baseline{
		Floor:      floor,
		NormalP50:  justified + Noticeable,
		NormalP99:  max(justified+noticeableTail, comfortRatio*latency.P50),
		CostlyStep: Noticeable,
	}
	if bound := latency.MissedBound; bound > 0 {
		tooSlow := latency.P50 // the percentile that missed the bound
		if tooSlow < bound {
			tooSlow = max(latency.P99, bound)
		}
		b.NormalP50 = min(b.NormalP50, max(justified, bound))
		b.CostlyStep = min(b.CostlyStep, SignificantShare*tooSlow)
	}
	return b
}

// loweredTo makes a clear rise over the latency at a sweep's lighter loads a symptom too. p99 must
// also rise by more than noise.
func (b Baseline) loweredTo(lighter Percentiles, noise float64) Baseline {
	if lighter.P50 > 0 {
		b.NormalP50 = min(b.NormalP50, medianRise*lighter.P50)
	}
	if lighter.P99 > 0 {
		b.NormalP99 = min(b.NormalP99, max(tailRise*lighter.P99, lighter.P99+noise))
	}
	return b
}

// schedulingNoise is how far p99 may move between runs for no reason in the load. Servers that mostly
// sleep now and then wait a time slice for a core at any rate, which can be many times their usual p99.
func schedulingNoise(hosts Hosts, cpus CPUs) float64 {
	if hosts.AnyFull() || !cpus.votersSleep() {
		return 0
	}
	return timeSlice
}
