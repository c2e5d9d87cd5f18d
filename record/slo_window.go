package record

import "fmt"

// TooFewRequests says why the run could not decide its SLO, and which value of an option would
// make its window long enough.
func (r *Run) TooFewRequests(windowOption string) string {
	slo, _ := ParseSLO(r.SLO.SLO) // the client has accepted it
	k, offered := r.Knobs, r.Measured.Offered
	rate, even := float64(offered)/r.MeasuredS, false
	if k.Mode == OpenLoop && k.RampTo == 0 && len(r.Spikes) == 0 {
		rate, even = float64(k.Rate), k.Arrival != "poisson" && k.Burst <= 1
	}
	required := slo.RequestsOfAll(k.Reads)
	return fmt.Sprintf("%s requires %d requests, and the window had %d: use %s=%.0fs or more at this load",
		r.SLO.SLO, required, offered, windowOption, WindowFor(required, rate, even, k.Burst).Seconds())
}
