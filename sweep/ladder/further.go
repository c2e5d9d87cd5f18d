package ladder

import (
	"math"
	"strconv"

	"raftrig/internal/results"
	figure "raftrig/internal/results/table"
	"raftrig/record"
)

// Further returns the further figures of the row's run. See table.Further.
func (r Row) Further() []figure.Figure { return figure.Further(r.sloPercentiles()) }

// FigureSample returns the run's p50, its p99 or one of its further figures, and whether the row has it.
func (r Row) FigureSample(f figure.Figure) (results.Sample, bool) {
	switch {
	case f.Is(figure.P50):
		return r.LatencySample(50)
	case f.Is(figure.P99):
		return r.LatencySample(99)
	}
	if stored, known := r.cells().further[f.Key]; known {
		s := r.Sample(stored.Value)
		s.Bound = stored.Bound
		return s, true
	}
	return r.sloSample(f.Heading)
}

// optionalCells are those that most rows lack. They share one pointer, because a file may have 500,000 rows.
type optionalCells struct {
	slo     sloCells
	further furtherCells
}

// optionalCellsOf returns nil if all are empty.
func optionalCellsOf(slo sloCells, further furtherCells) *optionalCells {
	if slo.percentiles == "" && slo.confounder == "" && further == nil {
		return nil
	}
	return &optionalCells{slo, further}
}

func (r Row) cells() optionalCells {
	if r.optional == nil {
		return optionalCells{}
	}
	return *r.optional
}

// furtherCells has the known samples of the figures that have columns of their own, by their keys.
// Those are the further figures of a run without an SLO. The SLO's percentiles differ from file to
// file, so they share the columns of sloCells.
type furtherCells map[string]results.Sample

// furtherColumns names the columns of a figure's value and of its bound, as the reader normalizes them.
func furtherColumns(f figure.Figure) (value, bound string) {
	value = columnNames([]string{f.Key})[0]
	return value, value + "_bound"
}

func (c *furtherCells) set(f figure.Figure, value float64, bound results.Bound) {
	if *c == nil {
		*c = furtherCells{}
	}
	(*c)[f.Key] = results.Sample{Value: value, Bound: bound}
}

func furtherCellsOf(figures []figure.Figure, run *record.Run) (c furtherCells) {
	for _, v := range figure.MeasureAll(figures, run) {
		c.set(v.Figure, v.Median(), v.Bound)
	}
	return c
}

// fields returns the names and the texts of the figures' columns.
func (c furtherCells) fields(figures []figure.Figure) (names, fields []string) {
	for _, f := range figures {
		s, known := c[f.Key]
		text := ""
		if known {
			text = strconv.FormatFloat(s.Value, 'f', -1, 64)
		}
		value, bound := furtherColumns(f)
		names, fields = append(names, value, bound), append(fields, text, string(s.Bound))
	}
	return names, fields
}

func (p *rowParser) furtherCells(figures []figure.Figure) (c furtherCells) {
	for _, f := range figures {
		value, bound := furtherColumns(f)
		if x := p.real(value); !math.IsNaN(x) {
			c.set(f, x, boundIn(value+" "+p.keywords(bound), value))
		}
	}
	return c
}
