package pagedata

import (
	"slices"
	"strings"

	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// search is the file that tune keeps with its saved result. Unlike that result, it may name hosts.
type search struct {
	*tuning.Result
	hide func(string) string
}

// readTuning reads that file. Unless the page is private, it hides hosts, paths and the errors that the file quotes.
func readTuning(path string, private bool) (search, error) {
	r, err := tuning.Read(path)
	if err != nil || private {
		return search{r, func(text string) string { return text }}, err
	}
	quotes := results.Map(r.Race, func(c tuning.Candidate) string { return c.Failure })
	if r.Crash != nil {
		quotes = append(quotes, r.Crash.Reason)
	}
	hide, err := record.Hider(nil, option.Hosts(option.ParseVars(r.Options)), quotes)
	return search{r, hide}, err
}

// addTo adds the candidates and their chart to what the terminal showed.
func (s search) addTo(r *saved.Result) {
	r.Charts = []table.Chart{s.Chart().MapText(s.hide)}
	if i := slices.IndexFunc(r.Blocks, func(b saved.Block) bool { return b.Code != nil }); i >= 0 {
		r.Blocks = slices.Insert(r.Blocks, i, saved.Block{Heading: "Run the load with these changes"})
	}
	for _, b := range r.Blocks {
		for i, line := range b.Lines {
			b.Lines[i] = strings.TrimSuffix(line, tuning.SeePage)
		}
	}
	r.Blocks = append(r.Blocks, saved.Blocks(render.Document{render.Heading("Candidates"), s.Candidates()}, s.hide)...)
}
