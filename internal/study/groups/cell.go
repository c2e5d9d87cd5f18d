package groups

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// Part is one phase of the measurement of a cluster.
type Part string

// The parts, in the order in which a cluster gets them. Restart comes before Ceiling, so that every product
// restarts with a log of the same size, and because Ceiling may overwhelm the cluster.
const (
	Idle     Part = "idle"     // what the groups cost with almost no load
	Active   Part = "active"   // latency and costs at a fixed rate, spread over the groups
	Failover Part = "failover" // the outage after a node with leaders is killed
	Restart  Part = "restart"  // the outage after all nodes restart
	Ceiling  Part = "ceiling"  // the highest throughput, from a search over closed loops
)

// Parts lists them all.
var Parts = []Part{Idle, Active, Failover, Restart, Ceiling}

// IdleRate is the load of an idle run, in requests per second. All go to a single group. It shows that the cluster serves.
const IdleRate = 20

// Class says whose code runs a product's groups. Only products of one class are listed together.
type Class string

// The classes.
const (
	ByLibrary Class = "library" // the Raft library hosts many groups itself
	ByAdapter Class = "adapter" // raftrig's adapter runs one instance of the library for each group
	BySystem  Class = "system"  // a complete server, such as NATS
)

// Cell is what one cluster has shown: one product with one number of groups.
type Cell struct {
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	Groups  int    `json:"groups"`
	Class   Class  `json:"class,omitempty"`
	// Design says in prose what the groups share, such as threads or a log.
	Design string `json:"design,omitempty"`
	// Figures has those that are known, by Figure.Key.
	Figures map[string]results.Sample `json:"figures"`
	// Failures say why a part has no run.
	Failures map[Part]string `json:"failures,omitempty"`

	// slo has the percentiles that the SLO of the active run bounds.
	slo []results.SLOPercentile
}

// CellOf takes the figures from the runs of one cluster. The caller names their parts, because the
// record of an active run can equal that of an idle one. The caller also fills in Class, Design and Failures.
func CellOf(product string, groups int, runs map[Part][]*record.Run) Cell {
	c := Cell{Product: product, Groups: groups, Figures: map[string]results.Sample{}}
	// Each part has a single run, except for Ceiling, whose best step is selected below.
	byPart := map[Part]*record.Run{}
	for _, part := range Parts {
		for _, r := range runs[part] {
			byPart[part] = r
			c.Version = cmp.Or(r.Cluster.Versions[r.Product], c.Version)
		}
	}
	// If the client or the host has limited the ceiling, the product could do more.
	ceilingIsLowerBound := false
	if steps := runs[Ceiling]; len(steps) > 0 {
		search := results.Search(results.Map(steps, results.StepOf))
		best, limitedBy := search.Best() // there always is one, if only an INVALID one
		byPart[Ceiling] = steps[best]
		ceilingIsLowerBound = limitedBy != limit.ByProduct
	}
	if r := byPart[Active]; r != nil {
		c.slo = results.SLOPercentiles(r)
	}
	for _, f := range figuresWith(c.slo) {
		r := byPart[f.Part]
		if r == nil {
			continue
		}
		if s, known := f.sample(r); known {
			if f.Part == Ceiling && ceilingIsLowerBound {
				s.Bound = results.AtLeast
			}
			c.Figures[f.Key] = s
		}
	}
	return c
}

// Set is the cells of one comparison, or of several that repeat it.
type Set []Cell

// figures lists all that its cells may have.
func (s Set) figures() []Figure {
	return figuresWith(slices.Concat(results.Map(s, func(c Cell) []results.SLOPercentile { return c.slo })...))
}

func (s Set) products() []string {
	return results.Distinct(s, func(c Cell) string { return c.Product })
}

func (s Set) of(product string) Set {
	return results.Where(s, func(c Cell) bool { return c.Product == product })
}

func (s Set) at(groups int) Set {
	return results.Where(s, func(c Cell) bool { return c.Groups == groups })
}

// groupCounts returns the numbers of groups, in ascending order.
func (s Set) groupCounts() []int {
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

// value pools a figure's samples from the runs with the verdict VALID, or all samples if no run has it. The
// value is only a lower or an upper bound if any of those samples is.
func (s Set) value(f Figure) table.Value {
	v, samples := table.Value{Figure: f.Figure}, s.samples(f)
	valid := results.Where(samples, func(x results.Sample) bool { return x.Invalid == nil }) // Invalid has the verdict's reasons
	v.Invalid = len(valid) == 0 && len(samples) > 0
	if len(valid) > 0 {
		samples = valid
	}
	for _, x := range samples {
		v.Add(x)
		v.Bound = cmp.Or(v.Bound, x.Bound)
	}
	return v
}
