package study

import (
	"slices"
	"time"
)

// Grid is the Next, Add and Ahead of every [Strategy] that works through a list of runs. The command only
// lists each subject's runs. The grid makes those that have no result yet, in order, and so also repeats a
// run whose record is gone.
type Grid struct {
	list func(*Subject) []Cell
	// givenUp has the kind of each run that has failed, and so is not among its subject's Results.
	givenUp map[*Subject][]string
}

// Cell is one run of a [Grid]. Cells with the same Job.Kind are repeats of each other.
type Cell struct {
	Job
	// Waiting means that the run's load follows from an earlier run, which has no result yet.
	// The run then counts in the estimate of the time, but is not made.
	Waiting bool
	// Length is the usual time of its window, script and preload, where that is not its MEASURE.
	Length time.Duration
	// OwnTime means that runs of this kind take a time of their own, which the estimate learns apart from the others'.
	OwnTime bool
	// Further is the number of similar runs that a search is likely to list after this one.
	Further int
}

// NewGrid returns a grid whose cells come from list, which is called often. The list may depend on
// the subject's results, as when one run measures the rate of the next.
func NewGrid(list func(*Subject) []Cell) *Grid {
	return &Grid{list: list, givenUp: map[*Subject][]string{}}
}

// FixedGrid returns a grid with the same cells for every subject.
func FixedGrid(cells ...Cell) *Grid {
	return NewGrid(func(*Subject) []Cell { return cells })
}

// GridBySubject returns a grid with a fixed list for each subject.
func GridBySubject(subjects []*Subject, list func(*Subject) []Cell) *Grid {
	cells := map[*Subject][]Cell{}
	for _, s := range subjects {
		cells[s] = list(s)
	}
	return NewGrid(func(s *Subject) []Cell { return cells[s] })
}

// Left returns the cells that a subject has still to make, in order.
func (g *Grid) Left(s *Subject) []Cell {
	if s.Ended() || s.Skipped != "" {
		return nil
	}
	return g.unsettled(s)
}

// unsettled returns the cells that have no result and were not given up.
func (g *Grid) unsettled(s *Subject) (cells []Cell) {
	settled := map[string]int{}
	for i := range s.Results {
		settled[s.Results[i].Kind]++
	}
	for _, kind := range g.givenUp[s] {
		settled[kind]++
	}
	for _, cell := range g.list(s) {
		if settled[cell.Kind] > 0 {
			settled[cell.Kind]--
		} else {
			cells = append(cells, cell)
		}
	}
	return cells
}

// Next implements [Strategy].
func (g *Grid) Next(s *Subject) (Job, bool) {
	for _, cell := range g.Left(s) {
		if !cell.Waiting {
			return cell.Job, true
		}
	}
	return Job{}, false
}

// Add implements [Strategy]. It refuses the stored result of a waiting cell, because that run's load came
// from a record that is gone. A safety violation counts nevertheless.
func (g *Grid) Add(r Result) bool {
	fits := slices.ContainsFunc(g.unsettled(r.Subject), func(cell Cell) bool {
		return cell.Kind == r.Kind && (!cell.Waiting || r.Subject.Violated())
	})
	if fits && r.Failure != "" {
		g.GiveUp(r.Subject, r.Kind)
	}
	return fits
}

// GiveUp leaves a subject's next run of a kind without a result, as a [Recoverer] does after a failure.
func (g *Grid) GiveUp(s *Subject, kind string) { g.givenUp[s] = append(g.givenUp[s], kind) }

// Ahead implements [Strategy].
func (g *Grid) Ahead(s *Subject) []Work {
	left := g.Left(s)
	work := make([]Work, len(left))
	for i, cell := range left {
		w := Work{Runs: 1 + cell.Further, Warmup: cell.Load.Warmup.Or(0), Length: cell.Length}
		if w.Length == 0 {
			w.Length = cell.Load.Measure.Or(0)
		}
		if cell.OwnTime {
			w.Kind = cell.Kind
		}
		if cell.Repeat {
			w.Repeats = 1
		}
		w.Fresh = i > 0 && !left[i-1].leavesClusterFor(cell.Job)
		work[i] = w
	}
	return work
}
