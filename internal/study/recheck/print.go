package recheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/render"
	"raftrig/record"
)

const maxDecimals = 6

// Report is the published figures beside the measured ones.
type Report []*Figure

// Document implements render.Result.
func (figures Report) Document() render.Document {
	rows := render.Table{{"product", "figure", "published", "tolerated", "here", "outcome"}}
	var notes, versions []string
	shares := map[string][]string{}
	for _, f := range figures {
		if f.Version != "" && !slices.Contains(versions, f.Version) {
			versions = append(versions, f.Version)
		}
		name, here := f.name(), "-"
		if f.Measured > 0 {
			here = f.Bound.Sign() + f.number(f.Measured)
		}
		rows = append(rows, []string{f.Product, name, f.number(f.Published), f.number(f.Low) + ".." + f.number(f.High), here, f.Outcome})
		if f.calibrated() {
			shares[name] = append(shares[name], fmt.Sprintf("%s %+.2f", f.Product, f.Host.ShareMS))
		}
		if note := f.Product + " is declined: " + f.Note; f.Outcome == declined && !slices.Contains(notes, note) {
			notes = append(notes, note)
		} else if f.Outcome != declined && f.Note != "" {
			notes = append(notes, fmt.Sprintf("%s, %s: %s", f.Product, name, f.Note))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(shares)) {
		notes = append(notes, fmt.Sprintf("the host's share of %s: %s", name, strings.Join(shares[name], ", ")))
	}
	notes = slices.Concat(notes, loadNotes(figures), hostNotes(figures), orderNotes(figures))
	if n := count(figures, inconclusive); n > 0 {
		notes = append(notes, fmt.Sprintf("inconclusive: %d, which count as not measured, because they leave room for the published figures", n))
	}
	if versions != nil {
		notes = append(notes, "servers of the published figures: "+strings.Join(versions, "; "))
	}
	agreed := count(figures, agrees)
	measured := agreed + count(figures, disagrees)
	total := fmt.Sprintf("%d of %d measured figures agree; %d were not measured.", agreed, measured, len(figures)-measured)
	return render.Document{rows, render.Notes(notes), render.Lines{total}}
}

// loadNotes state the load of the latencies, which differs between releases.
func loadNotes(figures []*Figure) (notes []string) {
	byRate := map[int64][]string{}
	for _, f := range figures {
		if f.Rate > 0 && !slices.Contains(byRate[f.Rate], f.Product) {
			byRate[f.Rate] = append(byRate[f.Rate], f.Product)
		}
	}
	for _, rate := range slices.Sorted(maps.Keys(byRate)) {
		notes = append(notes, fmt.Sprintf("p50 is at %d writes/s: %s", rate, strings.Join(byRate[rate], ", ")))
	}
	return notes
}

func (f *Figure) name() string {
	name := map[string]string{latency: "p50 ms", ceiling: "max/s", failover: "failover s"}[f.Kind] + ", " + cmp.Or(f.Conditions, "loopback")
	if f.Profile != record.Tuned {
		name += ", " + f.Profile
	}
	return name
}

// number prints one of the figure's values, with enough decimals that a measurement outside the
// tolerated range does not look equal to its limit.
func (f *Figure) number(v float64) string {
	unit, suffix, decimals := 1.0, "", 2
	if f.Conditions == smallVolume {
		decimals = 0
	} else if f.Kind == ceiling {
		unit, suffix, decimals = 1e3, "k", 1
	}
	text := func(v float64) string { return strconv.FormatFloat(v/unit, 'f', decimals, 64) + suffix }
	limit := min(max(f.Measured, f.Low), f.High)
	for decimals < maxDecimals && f.Measured != limit && text(f.Measured) == text(limit) {
		decimals++
	}
	return text(v)
}
