package report

import (
	"cmp"
	"fmt"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// entry is one figure in a board.
type entry struct {
	figure table.Figure
	results.Score
	// missing says why it has no value, if that is not just unknown.
	missing string
	// Spread describes the repeats.
	Spread table.Cell
	// from is the newest of its runs, and notes qualify it.
	from  *run
	notes []string
}

// Text is the median, or why there is none.
func (e *entry) Text() string { return cmp.Or(e.missing, e.figure.With(e.Value).String()) }

// Standing is the place in words: "best", "tied best", "3rd", "tied 4th".
func (e *entry) Standing() string {
	word := "best"
	if e.Place > 1 {
		suffix := "th"
		if last := e.Place % 10; last >= 1 && last <= 3 && e.Place%100/10 != 1 {
			suffix = []string{"st", "nd", "rd"}[last-1]
		}
		word = fmt.Sprint(e.Place, suffix)
	}
	if e.Tied {
		return "tied " + word
	}
	return word
}

// Shade is the class that tints the entry by its distance from the best.
func (e *entry) Shade() string {
	switch {
	case e.Place == 0:
		return ""
	case e.Place == 1:
		return "best"
	case e.Ratio < 1.25:
		return "near"
	case e.Ratio < 2:
		return "behind"
	}
	return "far"
}
