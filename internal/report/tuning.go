package report

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/render"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/text/shell"
	"raftrig/record"
)

// tuned is the result of one tune command on the page.
type tuned struct {
	*tuning.Result
	hide func(string) string
}

// readTuning reads a result of tune. Unless it is private, it hides hosts, paths and the errors that it quotes.
func readTuning(path string, private bool) (tuned, error) {
	r, err := tuning.Read(path)
	if err != nil || private {
		return tuned{r, asItIs}, err
	}
	quotes := results.Map(r.Race, func(c tuning.Candidate) string { return c.Failure })
	if r.Crash != nil {
		quotes = append(quotes, r.Crash.Reason)
	}
	hide, err := record.Hider(nil, option.Hosts(option.ParseVars(r.Options)), quotes)
	return tuned{r, hide}, err
}

// olderResult is for a search of an earlier release, which kept no command line.
func (s tuned) olderResult() *result {
	words := []string{"raftrig", shell.Arg(s.Product), "tune"}
	for _, text := range s.Options { // they are quoted for a shell
		if v, _ := option.ParseVar(text); !repeat.IsPlace(v.Name) && s.hide(text) == text {
			words = append(words, text)
		}
	}
	return newResult(saved.Result{
		Command: "tune", Products: []string{s.Product}, Started: s.Started, Answer: s.hide(s.Product + ": " + s.Headline()),
		Repeat: strings.Join(words, " "), Lacks: []string{"any TRY, GOAL or QUICK that the search had"}, Blocks: saved.Blocks(s.Document(), s.hide),
	}, nil)
}

// addTo adds the candidates to what the terminal showed.
func (s tuned) addTo(e *result) {
	e.complete = func() {
		e.Charts = []template.HTML{s.Chart()}
		if i := slices.IndexFunc(e.Blocks, func(b saved.Block) bool { return b.Code != nil }); i >= 0 {
			e.Blocks = slices.Insert(e.Blocks, i, saved.Block{Heading: "Run the load with these changes"})
		}
		for _, b := range e.Blocks {
			for i, line := range b.Lines {
				b.Lines[i] = strings.TrimSuffix(line, tuning.SeePage)
			}
		}
		rows := render.Table{{"settings", "runs", "median, " + tuning.Unit(s.Goal), "change"}}
		for _, c := range s.Race {
			median := "-"
			if len(c.Figures) > 0 {
				median = effect.Number(results.Median(c.Figures))
			}
			rows = append(rows, []string{s.label(c), fmt.Sprint(len(c.Figures) + c.Overloaded), median, s.effectOf(c)})
		}
		e.Blocks = append(e.Blocks, blocks(render.Document{render.Heading("Candidates"), rows})...)
	}
}

func (s tuned) label(c tuning.Candidate) string {
	return cmp.Or(s.hide(strings.Join(c.Changes, " ")), "starting point")
}

// Chart draws a row for each candidate, with a dot for each of its runs.
func (s tuned) Chart() template.HTML {
	c := chart.Dots{
		Title: s.Product + ": " + s.Goal + " by setting", Desc: s.hide(s.Headline()), Reference: s.start(),
		Subtitle: "Each mark is one short run, hollow for a combination of changes. Percentages compare medians with the starting point, the dashed line, and include noise.",
		X:        chart.Axis{Title: s.Goal + ", " + tuning.Unit(s.Goal), Format: s.tick},
	}
	colour, _ := chart.Look(s.Product)
	winner := results.Map(s.Changes, func(c tuning.Change) string { return c.Setting })
	for _, one := range s.Race {
		c.Rows = append(c.Rows, chart.Row{
			Label: s.label(one), Text: s.effectOf(one), Colour: colour, Strong: s.Outcome == tuning.Better && slices.Equal(one.Changes, winner),
			Points: results.Map(one.Figures, func(v float64) chart.Point {
				return chart.Point{X: v, Hollow: len(one.Changes) > 1, Tip: fmt.Sprint(s.label(one), ": ", effect.Number(v), " ", tuning.Unit(s.Goal))}
			}),
		})
	}
	return c.HTML()
}

func (s tuned) start() float64 { return results.Median(s.Race[0].Figures) }

func (s tuned) tick(v float64) string {
	if s.Goal == tuning.Throughput {
		return chart.FormatRate(v)
	}
	return digits(v, 3)
}

// effectOf compares a candidate's median with that of the starting point.
func (s tuned) effectOf(c tuning.Candidate) string {
	start := s.start()
	switch {
	case c.Failure != "":
		return "skipped"
	case c.Overloaded >= len(c.Figures):
		return "overloaded"
	case start == 0 || len(c.Changes) == 0:
		return ""
	}
	return fmt.Sprintf("%+.0f%%", 100*(results.Median(c.Figures)/start-1))
}
