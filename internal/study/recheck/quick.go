package recheck

import "raftrig/internal/results/quick"

// Quick narrows what the user has left open to the latency under one preset.
func (f Filter) Quick() Filter {
	if len(f.Kinds) == 0 {
		f.Kinds = []string{latency}
	}
	if len(f.Presets) > 1 {
		f.Presets = []string{"cross-region"}
	}
	return f
}

// QuickNote describes a recheck of some of the figures.
func QuickNote(some, all []*Figure) *quick.Note {
	return quick.New("chance alone makes up to one figure in ten disagree, which can fail so small a sample", quick.Fewer(len(some), len(all), "published figures"))
}
