package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/text/plural"
)

// ranks that an SLO may be of, and limits in microseconds: the positions of the slider.
var (
	ranks  = []float64{50, 90, 99, 99.9}
	limits = func() (us []float64) {
		for _, decade := range []float64{1e2, 1e3, 1e4, 1e5} {
			for _, digit := range []float64{1, 1.5, 2, 3, 5, 7} {
				us = append(us, digit*decade)
			}
		}
		return append(us, 1e6)
	}()
)

// The SLO that the page begins with: p99 < 5 ms, or the least above it that half of the
// series keep at some rate.
const (
	firstRank  = 2
	firstLimit = 10
)

func startAt(groups []*group) int {
	for at := firstLimit; at < len(limits); at++ {
		kept, all := 0, 0
		for _, g := range groups {
			for _, s := range g.series {
				all++
				if rate, _ := s.carries(ranks[firstRank], limits[at]); rate > 0 {
					kept++
				}
			}
		}
		if 2*kept >= all {
			return at
		}
	}
	return firstLimit
}

// never is the latency of a run that did not carry its rate.
const never = 1e12

// figure of a run at a rank: a latency in microseconds with a sign in front where it is a
// bound, or nothing. The page's script reads it too.
func (r *run) figure(rank float64) string {
	v := r.latency(rank)
	switch {
	case r.fellBehind():
		v = results.Value{Samples: []float64{never}}
	case !v.Known():
		return ""
	case r.Rec != nil && r.Rec.SLO != nil && r.Rec.SLO.EndedAtS > 0: // who ends early has seen less
		v.Bound = results.AtLeast
	}
	return v.Sign() + strconv.FormatFloat(v.Median(), 'f', -1, 64)
}

// met says whether a figure is below a limit; known is false where it does not tell.
func met(figure string, limit float64) (met, known bool) {
	us, err := strconv.ParseFloat(strings.TrimLeft(figure, "<>"), 64)
	if err != nil {
		return false, false
	}
	met = us < limit
	return met, !(met && figure[0] == '>' || !met && figure[0] == '<')
}

// answer to what a series carries at an SLO.
type answer struct {
	// From the slider's position on, counted from 0.
	From int `json:"from"`
	// Text is the rate, and More how sure that is.
	Text string `json:"text"`
	More string `json:"more"`
	// At is where the bar ends, in percent of the chart's width.
	At float64 `json:"at"`
}

// carries gives the rate below which most runs met the SLO and above which most missed it:
// the one that fewest runs speak against, and of several the lowest.
func (s *series) carries(rank, limit float64) (rate int64, a answer) {
	type seen struct {
		rate int64
		met  bool
	}
	var all []seen
	for _, r := range s.runs {
		if met, known := met(r.figure(rank), limit); known {
			all = append(all, seen{r.Offered, met})
		}
	}
	if len(all) == 0 {
		return 0, answer{Text: "unknown", More: "too few requests, a saturated host or a late load generator"}
	}
	slices.SortFunc(all, func(a, b seen) int { return cmp.Compare(a.rate, b.rate) })
	against := func(rate int64) (n int) {
		for _, s := range all {
			if s.met != (s.rate <= rate) {
				n++
			}
		}
		return n
	}
	least := against(0)
	for _, s := range all {
		if n := against(s.rate); n < least {
			rate, least = s.rate, n
		}
	}
	next := int64(0)
	if i := slices.IndexFunc(all, func(s seen) bool { return s.rate > rate }); i >= 0 {
		next = all[i].rate
	}
	switch {
	case rate == 0:
		a.Text, a.More = "below "+tidyRate(next)+"/s", "missed at that rate"
	case next == 0:
		a.Text, a.More = "≥ "+tidyRate(rate)+"/s", "nothing higher was tried"
		if slices.ContainsFunc(s.runs, func(r *run) bool { return r.Offered > rate }) {
			a.More = "unknown above it"
		}
	default:
		a.Text, a.More = tidyRate(rate)+"/s", "missed at "+tidyRate(next)+"/s"
	}
	a.More += fmt.Sprintf("; %s", plural.Count(len(all), "run"))
	if least > 0 {
		a.More += fmt.Sprintf(", %d disagreeing", least)
	}
	return rate, a
}

// tidyRate has three digits of a rate.
func tidyRate(rate int64) string { return figures.RoundedRate(float64(rate), 3) }

// answers of a series, for each of ranks, as far as they change from one position of the
// slider to the next.
func (s *series) answers(x chart.Scale) (all [][]answer) {
	for _, rank := range ranks {
		var row []answer
		for i, limit := range limits {
			rate, a := s.carries(rank, limit)
			if a.From = i; rate > 0 {
				a.At = percentAt(x, float64(rate))
			}
			if n := len(row); n == 0 || row[n-1].Text != a.Text || row[n-1].More != a.More {
				row = append(row, a)
			}
		}
		all = append(all, row)
	}
	return all
}

// percentAt is where a rate lies, in percent of a strip's width.
func percentAt(x chart.Scale, rate float64) float64 {
	return math.Round(x.Onto(2, 98).At(rate)*100) / 100
}

// dot of a run on the strip of its series.
type dot struct {
	At      float64
	Figures string // by ranks, with commas between
	Class   string // as the page begins
	Tip     string
}

// strip has the runs of a series on the axis of rates, and the answer.
type strip struct {
	*series
	answer
	Dots  []dot
	Ticks []tick
}

type tick struct {
	At   float64
	Text string
}

// Strips of the group at a position of the slider, those that carry most first.
func (g *group) Strips(at int) (all []strip) {
	for _, s := range g.series {
		rate, a := s.carries(ranks[firstRank], limits[at])
		if rate > 0 {
			a.At = percentAt(g.rates, float64(rate))
		}
		st := strip{series: s, answer: a, Ticks: g.rateTicks()}
		for _, one := range s.runs {
			figures := results.Map(ranks, one.figure)
			class := "unknown"
			if met, known := met(figures[firstRank], limits[at]); known && met {
				class = "met"
			} else if known {
				class = "missed"
			}
			st.Dots = append(st.Dots, dot{
				At: percentAt(g.rates, float64(one.Offered)), Figures: strings.Join(figures, ","), Class: class,
				Tip: fmt.Sprintf("run %s, %s: p50 %s, p99 %s", one.Caption(), one.LoadText(), one.Took(50), one.Took(99)),
			})
		}
		all = append(all, st)
	}
	slices.SortStableFunc(all, func(a, b strip) int { return cmp.Compare(b.At, a.At) })
	return all
}

// estimates are the strips of one class.
type estimates struct {
	rank.Class
	Strips []strip
}

// Ranked reports whether the strips are ordered by their rates.
func (e estimates) Ranked() bool { return e.Class.Ranked() && !e.Strips[0].sharesHost() }

// Estimates splits the group's Strips by class.
func (g *group) Estimates(at int) (all []estimates) {
	for _, strips := range rank.Split(g.Strips(at), strip.class) {
		e := estimates{strips[0].class(), strips}
		if !e.Ranked() {
			slices.SortFunc(strips, func(a, b strip) int { return cmp.Compare(a.Label, b.Label) })
		}
		all = append(all, e)
	}
	return all
}

func (g *group) rateTicks() (all []tick) {
	last := -100.0
	for _, v := range g.rates.Ticks(3) {
		if at := percentAt(g.rates, v); at-last >= 14 && at >= 5 && at <= 95 { // room for the text
			all, last = append(all, tick{at, chart.FormatRate(v)}), at
		}
	}
	return all
}
