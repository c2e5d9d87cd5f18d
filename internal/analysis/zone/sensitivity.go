package zone

import "raftrig/sweep/ladder"

// Bounds returns the default bounds of p99/p50 for SensitivityOf.
func Bounds() []float64 { return []float64{2, 2.5, 3, 3.5, 4, 4.5, 5, 5.5, 6} }

// Sensitivity shows how the edge of the comfort zone depends on the bound of p99/p50.
type Sensitivity struct {
	File    string        `json:"file"`
	Product string        `json:"product"`
	Edges   []EdgeAtBound `json:"edges"`
}

// EdgeAtBound is the edge of the zone for one bound of p99/p50.
type EdgeAtBound struct {
	Ratio      float64 `json:"ratio"`
	Edge       *int64  `json:"edge"`
	LowerBound bool    `json:"lower_bound"`
	// Invalid is set if the edge rests on INVALID runs.
	Invalid bool `json:"invalid,omitempty"`
}

// SensitivityOf finds the zone of a sweep for each bound, with the other limits unchanged.
func SensitivityOf(lad ladder.Ladder, l Limits, bounds []float64) (Sensitivity, error) {
	s := Sensitivity{File: lad.Name, Product: lad.Product}
	for _, bound := range bounds {
		l.Ratio = bound
		z, err := Of(lad, l)
		if err != nil {
			return s, err
		}
		s.Edges = append(s.Edges, EdgeAtBound{bound, z.Edge, z.LowerBound, z.InvalidEdge()})
	}
	return s, nil
}
