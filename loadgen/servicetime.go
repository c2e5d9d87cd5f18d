package loadgen

// serviceTimes estimates the median time from send to reply, by [Kind]. It is 0 before the first reply.
type serviceTimes [2]int64

// observe moves the estimate one step toward a sample. It settles where as many samples are
// above it as below, and an outlier moves it no further than any other sample.
func (t *serviceTimes) observe(kind Kind, sample int64) {
	const (
		stepDivisor = 64
		seed        = 1000 // lets an estimate of 0 grow
	)
	// Both steps are computed, so that this compiles without a branch, which would be
	// mispredicted for every other sample.
	median := t[kind]
	next, up := median-median/stepDivisor, median+(median+seed)/stepDivisor
	if sample > median {
		next = up
	}
	t[kind] = next
}

// shortest is that of the faster kind, among those that have had a reply.
func (t *serviceTimes) shortest() int64 {
	if t[Read] == 0 || t[Write] == 0 {
		return t.longest()
	}
	return min(t[Read], t[Write])
}

func (t *serviceTimes) longest() int64 { return max(t[Read], t[Write]) }
