package record

import "fmt"

// OnBurstCredits reports whether the host's traffic exceeded what its EC2 instance type sustains.
// EC2 allows that for minutes, and throttles nothing until the credits are spent.
func (h HostShare) OnBurstCredits() bool {
	return h.BaselineBitsPerS > 0 && h.NetworkBitsPerS > h.BaselineBitsPerS
}

func (r *Run) burstNotes() (notes []string) {
	for _, h := range r.Hosts {
		if h.OnBurstCredits() {
			notes = append(notes, fmt.Sprintf("the host of %s carried %.4g Gbit/s, above its instance type's baseline of %.4g: "+
				"the run may have used network burst credits, so a longer one may not sustain this load", h.Title(), h.NetworkBitsPerS/1e9, h.BaselineBitsPerS/1e9))
		}
	}
	return notes
}
