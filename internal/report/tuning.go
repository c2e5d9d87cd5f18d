package report

import (
	"cmp"
	"fmt"
	"html/template"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/record"
)

// tuned is the result of one tune command on the page.
type tuned struct{ *tuning.Result }

// readSearches returns the results of tune among the paths, in them and in their folders, the newest first.
func readSearches(paths []string, private bool) (all []tuned, notes []string) {
	var found []string
	for _, path := range paths {
		for _, pattern := range []string{"", "*" + tuning.Suffix, "*/*" + tuning.Suffix} {
			matches, _ := filepath.Glob(filepath.Join(escaped(path), pattern))
			found = append(found, results.Where(matches, isSearch)...)
		}
	}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(found))) {
		r, err := tuning.Read(path)
		if err == nil && !private {
			err = makePublic(r)
		}
		if err != nil {
			notes = append(notes, err.Error())
			continue
		}
		all = append(all, tuned{r})
	}
	slices.SortStableFunc(all, func(a, b tuned) int { return b.Started.Compare(a.Started) })
	return all, notes
}

func isSearch(path string) bool { return strings.HasSuffix(path, tuning.Suffix) }

// makePublic removes the fleet's hosts, and hides addresses and paths as a public record does.
func makePublic(r *tuning.Result) error {
	r.Options = slices.DeleteFunc(r.Options, func(text string) bool {
		v, _ := option.ParseVar(text)
		o := option.Lookup(v.Name)
		return o != nil && (o.Group == option.Fleet || o.Group == option.EC2)
	})
	var texts []*string
	add := func(list []string) {
		for i := range list {
			texts = append(texts, &list[i])
		}
	}
	add(r.Options)
	add(r.Notes)
	for _, c := range r.Race {
		add(c.Changes)
	}
	for i := range r.Changes {
		texts = append(texts, &r.Changes[i].Setting, &r.Changes[i].Library)
	}
	run := &record.Run{Schema: record.Schema}
	run.Cluster.Options = results.Map(texts, func(text *string) string { return *text })
	public, err := run.Public()
	for i := 0; err == nil && i < len(texts); i++ {
		*texts[i] = public.Cluster.Options[i]
	}
	return err
}

// Chart draws a row for each candidate, with a dot for each of its runs.
func (s tuned) Chart() template.HTML {
	start := results.Median(s.Race[0].Figures)
	c := chart.Dots{
		Title: s.Product + ": " + s.Goal + " by setting", Desc: s.Headline(), Reference: start,
		X: chart.Axis{Title: s.Goal + ", " + tuning.Unit(s.Goal), Format: s.tick},
	}
	c.Colour, _ = chart.Look(s.Product)
	winner := results.Map(s.Changes, func(c tuning.Change) string { return c.Setting })
	for _, one := range s.Race {
		label := cmp.Or(strings.Join(one.Changes, " "), "starting point")
		c.Rows = append(c.Rows, chart.Row{
			Label: label, Text: effectOf(one, start), Values: one.Figures,
			Strong: s.Outcome == tuning.Better && slices.Equal(one.Changes, winner), Hollow: len(one.Changes) > 1,
			Tips: results.Map(one.Figures, func(v float64) string { return fmt.Sprint(label, ": ", effect.Number(v), " ", tuning.Unit(s.Goal)) }),
		})
	}
	return c.HTML()
}

func (s tuned) tick(v float64) string {
	if s.Goal == tuning.Throughput {
		return chart.FormatRate(v)
	}
	return digits(v, 3)
}

// effectOf compares a candidate's median with that of the starting point.
func effectOf(c tuning.Candidate, start float64) string {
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
