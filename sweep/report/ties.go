package report

import (
	"fmt"
	"html/template"

	"raftrig/internal/results"
)

// tableRow is a row of a board or of a table.
type tableRow struct {
	Product, Colour string
	// Version may go on to name the setup, which Tip describes in full.
	Version, Tip string
	Cells        []*cell
	Notes        []string
	Tags         template.HTMLAttr
}

func columnOf(rows []*tableRow, i int) []*cell {
	return results.Map(rows, func(row *tableRow) *cell { return row.Cells[i] })
}

// cell is one figure in a row.
type cell struct {
	// Text is the median, or why there is none. More is a second line, such as the range of the repeats.
	Text, More string
	results.Score
	Bar float64 // percent; 0 for none
	// from is the newest of its runs, and notes qualify it.
	from  *run
	notes []string
}

// Standing is the place in words: "best", "tied best", "3rd", "tied 4th".
func (e *cell) Standing() string {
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
func (e *cell) Shade() string {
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
