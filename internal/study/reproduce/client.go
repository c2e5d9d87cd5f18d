package reproduce

import (
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/loadgen"
)

// client returns the reference's client, one spinning lane, unless the user has chosen otherwise.
// Beside the servers, a lane spins only if it has a core to itself, as by default.
func (p *product) client() (lanes spec.Value[int], pace spec.Value[loadgen.Pace]) {
	resumed := len(p.Results) > 0 // such a study keeps its lanes, and the runner keeps the pacing
	if !p.setsKnob(option.LANES) {
		lanes.Set(1)
		if resumed {
			k := p.Results[0].Knobs
			lanes.Set(max(1, k.Lanes/max(1, k.Clients)))
		}
	}
	options := p.Subject.Options()
	topology := options.From(option.EnvFile).Text(option.TOPOLOGY)
	onEC2 := options.Text(option.TRANSPORT) == "ssh" && (topology == "multi_az" || topology == "single_az")
	if onEC2 && !resumed && !p.setsKnob(option.PACE) {
		pace.Set(loadgen.Spin)
	}
	return lanes, pace
}

// setsKnob reports whether the user has set a knob, as an option or in FLAGS.
func (p *product) setsKnob(k option.Key) bool {
	options := p.Subject.Options()
	return options.Has(k) || p.overrides(k) || strings.Contains(options.Text(option.FLAGS), "-"+strings.ToLower(k.String()))
}
