package groups

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// Part is one kind of run.
type Part string

// The parts, in the order in which a cluster gets them. Every product has had the same writes when
// it restarts, and the ceiling, which may overwhelm it, comes last.
const (
	Idle     Part = "idle"
	Active   Part = "active"
	Failover Part = "failover"
	Restart  Part = "restart"
	Ceiling  Part = "ceiling"
)

// Parts lists them all.
var Parts = []Part{Idle, Active, Failover, Restart, Ceiling}

// IdleRate is the load of an idle run, in requests per second to one group. It shows that the cluster serves.
const IdleRate = 20

// Class says whose code runs a product's groups. Only products of one class are listed together.
type Class string

// The classes.
const (
	ByLibrary Class = "library"
	ByAdapter Class = "adapter"
	BySystem  Class = "system"
)

// Cell is what one cluster of a product with so many groups has shown.
type Cell struct {
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	Groups  int    `json:"groups"`
	Class   Class  `json:"class,omitempty"`
	Design  string `json:"design,omitempty"`
	// Figures has those that are known, by Figure.Key.
	Figures map[string]results.Sample `json:"figures"`
	// Failures say why a part has no run.
	Failures map[Part]string `json:"failures,omitempty"`
}

// CellOf takes the figures from the runs of one cluster. The caller names their parts, because the
// record of an active run can equal that of an idle one.
func CellOf(product string, groups int, runs map[Part][]*record.Run) Cell {
	c := Cell{Product: product, Groups: groups, Figures: map[string]results.Sample{}}
	byPart := map[Part]*record.Run{}
	for _, part := range Parts {
		for _, r := range runs[part] {
			byPart[part], c.Version = r, cmp.Or(r.Cluster.Versions[r.Product], c.Version)
		}
	}
	limitedBy := limit.ByProduct
	if closed := runs[Ceiling]; len(closed) > 0 {
		var best int
		best, limitedBy = results.Search(results.Map(closed, results.StepOf)).Best()
		byPart[Ceiling] = closed[best]
	}
	for _, f := range allFigures {
		r := byPart[f.Part]
		if r == nil {
			continue
		}
		if s, known := f.sample(r); known {
			if f.Part == Ceiling && limitedBy != limit.ByProduct {
				s.Bound = results.AtLeast
			}
			c.Figures[f.Key] = s
		}
	}
	return c
}

// Set is the cells of one comparison, or of several that repeat it.
type Set []Cell

func (s Set) products() []string {
	return results.Distinct(s, func(c Cell) string { return c.Product })
}

func (s Set) of(product string) Set {
	return results.Where(s, func(c Cell) bool { return c.Product == product })
}

func (s Set) at(groups int) Set {
	return results.Where(s, func(c Cell) bool { return c.Groups == groups })
}

func (s Set) counts() []int {
	return slices.Compact(slices.Sorted(slices.Values(results.Map(s, func(c Cell) int { return c.Groups }))))
}

// samples returns those of a figure, in the order of the cells.
func (s Set) samples(f Figure) (all []results.Sample) {
	for _, c := range s {
		if sample, known := c.Figures[f.Key]; known {
			all = append(all, sample)
		}
	}
	return all
}

// value pools a figure's VALID samples, or else all of them. It is a bound if any of them is.
func (s Set) value(f Figure) table.Value {
	v, samples := table.Value{Figure: f.Figure}, s.samples(f)
	valid := results.Where(samples, func(x results.Sample) bool { return x.Invalid == nil })
	if len(valid) > 0 {
		samples = valid
	}
	for _, x := range samples {
		v.Add(x)
		v.Bound, v.Invalid = cmp.Or(v.Bound, x.Bound), x.Invalid != nil
	}
	return v
}
