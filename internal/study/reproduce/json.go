package reproduce

import (
	"io"

	"raftrig/internal/study"
	"raftrig/internal/text/cell"
)

// document is the report as JSON: each run's figures as numbers, and the tables as printed.
type document struct {
	Credit   string          `json:"credit"`
	Products []productResult `json:"products"`
	Tables   []Table         `json:"tables"`
}

type productResult struct {
	Product  string      `json:"product"`
	Skipped  string      `json:"skipped,omitempty"`
	Problems []string    `json:"problems,omitempty"`
	Runs     []runResult `json:"runs"`
}

type runResult struct {
	// Step has the reference's load, before SCALE.
	Step      step         `json:"step"`
	Here      study.Brief  `json:"here"`
	Published publishedRun `json:"published,omitzero"`
}

// publishedRun has the reference's figures for a step; it has not published those that are 0.
type publishedRun struct {
	Achieved float64 `json:"achieved,omitempty"`
	P50US    float64 `json:"p50_us,omitempty"`
	P99US    float64 `json:"p99_us,omitempty"`
	P9999US  float64 `json:"p99_99_us,omitempty"`
	MaxUS    float64 `json:"max_us,omitempty"`
}

func (s *Study) writeJSON(w io.Writer) error {
	d := document{Credit: Credit, Tables: s.tables()}
	for _, p := range s.products {
		result := productResult{Product: p.Name, Skipped: p.Skipped, Runs: []runResult{}}
		for _, err := range p.Problems {
			result.Problems = append(result.Problems, study.OneLine(err))
		}
		for _, x := range p.steps {
			if r, ok := p.results[x]; ok {
				was := p.ref.figuresOf(x)
				result.Runs = append(result.Runs, runResult{x, study.BriefOf(r.Row), publishedRun{was.rate, was.p50, was.p99, was.p9999, was.max}})
			}
		}
		d.Products = append(d.Products, result)
	}
	return cell.WriteJSON(w, d)
}

func (r reference) figuresOf(x step) figures {
	if !r.measured {
		return figures{}
	}
	if x.Part == partSweep {
		was := r.swept(x.Rate)
		return figures{rate: was.Achieved, p50: was.P50US, p99: was.P99US}
	}
	all := map[step]figures{closedStep: r.closed, agreeClosedStep: r.agreeClosed, agreeOpenStep: r.agreeOpen, r.stallOpenStep(): r.stall}
	for _, pair := range r.bursts {
		all[burstStep(pair.rate, 1)], all[burstStep(pair.rate, largeBurst)] = pair.single, pair.many
	}
	return all[x]
}
