package reproduce

import (
	"fmt"
	"slices"
	"strings"
)

// clientKnobs are those of the reference's client, one spinning lane, unless the user has set them.
// Beside the servers, a lane spins only if it has a core to itself, as by default.
func (p *product) clientKnobs() []string {
	knobs, fleet := []string{"LANES=1"}, p.Settings(false)
	if len(p.Results) > 0 { // a resumed study keeps its own, and the runner keeps the pacing
		k := p.Results[0].Knobs
		knobs[0] = fmt.Sprint("LANES=", max(1, k.Lanes/max(1, k.Clients)))
	} else if slices.Contains(fleet, "TRANSPORT=ssh") && (slices.Contains(fleet, "TOPOLOGY=multi_az") || slices.Contains(fleet, "TOPOLOGY=single_az")) {
		knobs = append(knobs, "PACE=spin")
	}
	given := p.Settings(true) // with .env and the environment
	return slices.DeleteFunc(knobs, func(knob string) bool {
		name, _, _ := strings.Cut(knob, "=")
		return p.overrides(knob) || slices.ContainsFunc(given, func(s string) bool {
			return strings.HasPrefix(s, name+"=") || strings.HasPrefix(s, "FLAGS=") && strings.Contains(s, "-"+strings.ToLower(name))
		})
	})
}
