package size

import (
	"slices"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// resource is the figure of what a node needs of one. Its format has two significant digits, which is all that a short run supports.
type resource struct {
	sizing.Resource
	table.Figure
	// name and unit make its heading. The unit begins with a space, or is empty.
	name, unit string
}

// resources are the columns of the tables, and the panels that the chart may have.
var resources = []resource{
	declare(sizing.Cores, table.Cores, "cores", "", 1),
	declare(sizing.Memory, table.Bytes, "memory", " MiB", 1<<20),
	declare(sizing.IOPS, table.PerSecond, "IOPS", "", 1),
	declare(sizing.Disk, table.BytesPerSecond, "disk", " MiB/s", 1<<20),
	declare(sizing.Network, table.BytesPerSecond, "network", " Mbit/s", 1e6/8),
}

// declare returns a resource that is counted in one unit, and shown in another that has per of those.
func declare(r sizing.Resource, counted table.Unit, name, shown string, per float64) resource {
	f := table.Figure{Key: string(r), Heading: name + shown, Unit: counted, Format: table.Format{Notation: table.Amount, Per: per}, Better: table.Lower}
	return resource{r, f, name, shown}
}

func resourceOf(r sizing.Resource) resource {
	return resources[max(0, slices.IndexFunc(resources, func(res resource) bool { return res.Resource == r }))]
}

func resourceFigures() []table.Figure {
	return results.Map(resources, func(res resource) table.Figure { return res.Figure })
}

// need is unknown if the resource was not counted.
func (res resource) need(s sizing.State) table.Value {
	n, known := s.Needs[res.Resource]
	if !known {
		return table.Value{Figure: res.Figure}
	}
	v := res.Number(n.Value).From(s.Runs...)
	v.Invalid, v.Estimate = s.Invalid != nil, s.Basis == sizing.Estimated
	if n.Low != n.High {
		v.Samples = []float64{n.Low, n.Value, n.High}
	}
	return v
}

// withRange is as in "0.6 (0.45-0.9)".
func withRange(v table.Value) table.Cell {
	if len(v.Samples) < 2 {
		return table.Cell{v}
	}
	return append(table.Cell{v}.Then(" ("), v.Range("-")...).Then(")")
}

// parts has the fixed need, that of 100 groups, and that of 1,000 requests per second.
func (res resource) parts(a sizing.Answer) table.Cell {
	p, known := a.Parts[res.Resource]
	if !known {
		return table.Unknown()
	}
	part := func(suffix string, amount float64) table.Cell {
		f := res.Figure
		f.Key += suffix
		return table.Cell{f.Number(amount)}
	}
	perGroups := table.Unknown()
	if p.PerGroup != nil {
		perGroups = part("_per_100_groups", 100**p.PerGroup)
	}
	return table.Join("/", part("_fixed", p.Fixed), perGroups, part("_per_1k_requests", 1000*p.PerRequest))
}

var (
	floor     = table.Figure{Key: "floor_us", Unit: table.Microseconds, Format: table.Milliseconds}
	loadShare = table.Figure{Key: "share", Heading: "from", Unit: table.Ratio}
	limitUse  = table.Figure{Key: "use_of_limit", Unit: table.Ratio, Better: table.Lower}
)

// latencyOf is the percentile that a bound of the SLO names.
func latencyOf(l sizing.Latency) table.Value {
	f := percentileOf(l).In(table.Milliseconds.Marked(table.Signs))
	v := f.Positive(l.US).Bounded(l.Bound).From(l.Run)
	v.FloorUS, v.Invalid = l.FloorUS, l.Finding == sizing.Invalid
	return v
}

// percent shows a share with two digits, however small it is.
func percent(f table.Figure, share float64) table.Value {
	if share >= 0.1 {
		return f.In(table.Format{Times: 100, Suffix: "%"}).Number(share)
	}
	return f.In(table.Format{Notation: table.Amount, Per: 0.01, Suffix: "%"}).Number(share)
}

// use is a share of a limit, or a multiple of it if the need is higher.
func use(n sizing.Need) table.Cell {
	if n.Use() <= 1 {
		return table.Cell{percent(limitUse, n.Use())}
	}
	return table.Cell{multiple(n)}.Then(" the limit")
}

// multiple has a second decimal where one would round to 1.0.
func multiple(n sizing.Need) table.Value {
	format := table.Format{Decimals: 1, Suffix: " times"}
	if n.Use() < 1.1 {
		format.Decimals = 2
	}
	return limitUse.In(format).Number(n.Use())
}
