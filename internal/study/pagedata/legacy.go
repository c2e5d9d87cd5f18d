package pagedata

import (
	"encoding/json/v2"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/internal/study/choose"
	"raftrig/internal/study/groups"
	"raftrig/internal/study/size"
	"raftrig/internal/text/shell"
)

// chartData is what saved results had up to release dfc7e2f6 in place of their charts.
type chartData struct {
	// Rates are those that choose has confirmed, by product.
	Rates map[string]struct {
		PerS  float64       `json:"per_s"`
		Bound results.Bound `json:"bound"`
	} `json:"rates"`
	// Cells are the figures of compare with RAFT_GROUPS.
	Cells groups.Set `json:"cells"`
	// Sizes are those of choose with RATE.
	Sizes *size.Report `json:"sizes"`
}

// upgrade gives such a result the charts that its command saves today. Its tables stay text, because
// that is all that the file has. If the data is damaged, the result keeps its tables and its runs.
func upgrade(r saved.Result) saved.Result {
	var old chartData
	if len(r.Unknown) == 0 || json.Unmarshal(r.Unknown, &old) != nil {
		return r
	}
	rates := map[string]table.Value{}
	for product, rate := range old.Rates {
		rates[product] = table.ConfirmedRate.Positive(rate.PerS).Bounded(rate.Bound)
	}
	if r.Command == "choose" { // figures saved them too, but has no chart of its search
		r.Charts = append(r.Charts, choose.RateCharts(rates)...)
	}
	if len(old.Cells) > 0 {
		r.Charts = append(r.Charts, old.Cells.Chart(""))
	}
	if old.Sizes != nil {
		r.Title = size.Title
	}
	if old.Sizes != nil && len(old.Sizes.Products) > 0 {
		r.Charts = append(r.Charts, old.Sizes.Chart())
	}
	return r
}

// alone is the result of a search by a release that saved none, and so kept no command line.
func (s search) alone() saved.Result {
	words := []string{"raftrig", shell.Arg(s.Product), "tune"}
	for _, text := range s.Options { // they are quoted for a shell
		if v, _ := option.ParseVar(text); !repeat.IsPlace(v.Name) && s.hide(text) == text {
			words = append(words, text)
		}
	}
	return saved.Result{
		Command: "tune", Products: []string{s.Product}, Started: s.Started, Answer: s.hide(s.Product + ": " + s.Headline()),
		Repeat: strings.Join(words, " "), Lacks: []string{"any TRY, GOAL or QUICK that the search had"}, Blocks: saved.Blocks(s.Document(), s.hide),
	}
}
