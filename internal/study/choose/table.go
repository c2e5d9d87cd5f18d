package choose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
)

// What the nodes use in the run at half the confirmed rate.
var (
	leaderCores   = table.Figure{Key: "leader_cores", Unit: table.Cores, Format: table.Format{Decimals: 2}, Better: table.Lower}
	followerCores = table.Figure{Key: "other_cores", Unit: table.Cores, Format: table.Format{Decimals: 2}, Better: table.Lower}
	memory        = table.Figure{
		Key: "memory_bytes", Heading: "memory", Unit: table.Bytes, Better: table.Lower,
		Format: table.Format{Notation: table.RoundedDown, Per: 1 << 20, Suffix: " MiB"},
	}
)

// column has a cell for all of a product's requests together, or one for each kind of them.
type column struct {
	heading    string
	ofProduct  func(*product) table.Cell
	ofRequests func(*product, results.Requests) table.Cell
}

func (c *Strategy) columns() []column {
	atHalf := func(rank float64) column {
		return column{heading: fmt.Sprintf("p%g at half", rank), ofRequests: func(p *product, q results.Requests) table.Cell { return p.latencyCell(q, rank) }}
	}
	figures := table.Union(results.Map(c.products, func(p *product) []table.Figure { return p.HalfFurther.Figures() })...)
	further := results.Map(figures, func(f table.Figure) column {
		return column{heading: f.Heading + " at half", ofProduct: func(p *product) table.Cell { return p.furtherCell(f) }}
	})
	return slices.Concat([]column{
		{heading: "req/s at " + c.SLO.String(), ofProduct: (*product).rateCell},
		{heading: table.FailedRate.Heading, ofProduct: (*product).failedCell},
		{heading: "faster than", ofProduct: func(p *product) table.Cell { return table.Plain(cmp.Or(strings.Join(p.Above, " "), "-")) }},
		atHalf(50),
		atHalf(99),
	}, further, []column{
		{heading: "cores", ofProduct: (*product).coresCell},
		{heading: memory.Heading, ofProduct: func(p *product) table.Cell { return table.Cell{p.atHalf(memory, float64(p.MemoryBytes))} }},
		{heading: table.Failover.Heading, ofProduct: (*product).outageCell},
		{heading: "durability", ofProduct: func(p *product) table.Cell { return table.Plain(cmp.Or(p.Durable, p.Log, "-")) }},
	})
}

// table has a row per product. With reads, its writes and its reads have rows of their own.
func (c *Strategy) table(products []*product) table.Table {
	columns := c.columns()
	header := append([]string{"product"}, results.Map(columns, func(col column) string { return col.heading })...)
	t := table.Table{Header: results.Labeled(header, "requests", c.Reads)}
	for _, p := range products {
		for i, q := range results.Rows(c.Reads) {
			if i > 0 && p.Half == (results.Split{}) {
				break
			}
			cells := results.Map(columns, func(col column) table.Cell {
				switch {
				case col.ofRequests != nil:
					return col.ofRequests(p, q)
				case i == 0:
					return col.ofProduct(p)
				}
				return nil
			})
			t.Add(results.Labeled([]string{p.Product}, q, c.Reads), cells...)
		}
	}
	return t
}

// confirmedRate is unknown without one.
func (p *product) confirmedRate() table.Value {
	if p.Confirmed == nil {
		return table.Value{Figure: table.ConfirmedRate}
	}
	confirming := results.Where(p.subject.Results, func(r study.Result) bool {
		return r.Kind == stepConfirm && r.Knobs.Rate == p.Confirmed.Rate && r.Verdict.Valid
	})
	v := table.ConfirmedRate.With(p.Confirmed.Value())
	return v.From(results.Map(confirming, func(r study.Result) time.Time { return r.Started })...)
}

func (p *product) rateCell() table.Cell {
	v := p.confirmedRate()
	cell := table.Cell{v.In(v.Figure.Format.Marked(table.SpacedRelations))}
	if v.Known() && p.RemoteLeader {
		return cell.Then(figures.RemoteLeaderNote)
	}
	return cell
}

// failedCell may have a rate although none is confirmed.
func (p *product) failedCell() table.Cell {
	if p.search == nil {
		return table.Unknown()
	}
	return table.Cell{table.FailedRate.Positive(float64(p.search.Result().LowestFailed))}
}

// latencyCell has a percentile of the run at half the rate. The p50 of writes or reads is followed by its multiple of their floor.
func (p *product) latencyCell(q results.Requests, rank float64) table.Cell {
	if p.atHalfRate == nil {
		return table.Unknown()
	}
	v := table.Percentile(q, rank).Measure(p.atHalfRate)
	v.Invalid = p.HalfInvalid
	cell := table.Cell{v}
	if rank == 50 && q != results.All {
		cell = append(cell, table.OverFloor(v.Value)...)
	}
	if v.Known() && v.Invalid {
		return cell.Then(", INVALID")
	}
	return cell
}

// furtherCell has a further figure of the run at half the rate.
func (p *product) furtherCell(f table.Figure) table.Cell {
	v := p.HalfFurther.Of(f)
	v.Invalid = v.Known() && p.HalfInvalid
	if v.Invalid {
		return table.Cell{v}.Then(", INVALID")
	}
	return table.Cell{v}
}

func (p *product) coresCell() table.Cell {
	if p.atHalfRate == nil || p.LeaderCores <= 0 {
		return table.Unknown()
	}
	return table.Cell{p.atHalf(leaderCores, float64(p.LeaderCores)), table.Text(", "), followerCores.Number(float64(p.OtherCores)).From(p.atHalfRate.Started)}
}

func (p *product) atHalf(f table.Figure, sample float64) table.Value {
	if p.atHalfRate == nil {
		return table.Value{Figure: f}
	}
	v := f.Positive(sample).From(p.atHalfRate.Started)
	v.Invalid = p.HalfInvalid
	return v
}

func (p *product) outageCell() table.Cell {
	if len(p.Outages) == 0 || p.Broken != "" {
		return table.Unknown()
	}
	counted, _ := results.FaultRuns(p.crashes[stepCrash])
	v := table.Failover.With(p.Outage()).From(results.Failover(counted...).Runs...)
	if p.OutagesInvalid {
		v.Invalid = true
		return table.Cell{v}.Then(", INVALID")
	}
	return table.Cell{v}
}
