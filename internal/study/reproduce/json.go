package reproduce

import (
	"raftrig/internal/results"
	"raftrig/internal/study"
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
	Step      step        `json:"step"`
	Here      study.Brief `json:"here"`
	Published figures     `json:"published,omitzero"`
}

func (s *Study) value() document {
	d := document{Credit: Credit, Tables: results.Map(s.sections(), section.printed)}
	for _, p := range s.products {
		result := productResult{Product: p.Name, Skipped: p.Skipped, Problems: results.Map(p.Problems, study.OneLine), Runs: []runResult{}}
		for _, x := range p.steps {
			if r, ok := p.results[x]; ok {
				result.Runs = append(result.Runs, runResult{x, study.BriefOf(r.Row), p.ref.figuresOf(x)})
			}
		}
		d.Products = append(d.Products, result)
	}
	return d
}

func (r reference) figuresOf(x step) figures {
	if !r.measured {
		return figures{}
	}
	if x.Part == partSweep {
		was := r.swept(x.Rate)
		return figures{Achieved: was.Achieved, P50US: was.P50US, P99US: was.P99US}
	}
	all := map[step]figures{closedStep: r.closed, agreeClosedStep: r.agreeClosed, agreeOpenStep: r.agreeOpen, r.stallOpenStep(): r.stall}
	for _, pair := range r.bursts {
		all[burstStep(pair.rate, 1)], all[burstStep(pair.rate, largeBurst)] = pair.single, pair.many
	}
	return all[x]
}
