package main

import (
	"math"

	"raftrig/internal/analysis/sizing"
)

// tolerance is the largest error of a figure, as a share of its measurement.
const tolerance = 0.25

// outcome is that of one load. It passes if the estimate of every resource is within the tolerance.
type outcome struct {
	Kind    string                     `json:"kind"`
	Load    string                     `json:"load"`
	Passed  bool                       `json:"passed"`
	Figures map[sizing.Resource]figure `json:"figures,omitempty"`
	Failure string                     `json:"failure,omitempty"`
	// These have the codes of INVALID verdicts, whose runs count all the same.
	QuarterInvalid []string `json:"quarter_invalid,omitempty"`
	WholeInvalid   []string `json:"whole_invalid,omitempty"`
}

type figure struct {
	Estimate float64 `json:"estimate"`
	Low      float64 `json:"low"`
	High     float64 `json:"high"`
	Measured float64 `json:"measured"`
	Error    float64 `json:"error"`
}

func (f figure) within() bool { return math.Abs(f.Error) <= tolerance }

func (c *outcome) compare(estimate sizing.State, measured sizing.Usage) {
	c.Figures, c.Failure, c.QuarterInvalid = map[sizing.Resource]figure{}, estimate.Reason, estimate.Invalid
	c.Passed = estimate.Basis == sizing.Estimated
	for _, r := range sizing.Resources {
		need, known := estimate.Needs[r]
		if known = known && measured[r] > 0; known {
			c.Figures[r] = figure{need.Value, need.Low, need.High, measured[r], need.Value/measured[r] - 1}
		}
		c.Passed = c.Passed && known && c.Figures[r].within()
	}
}

// score counts loads. Only Passed has a target.
type score struct {
	Kind    string                  `json:"kind"`
	Passed  int                     `json:"passed"`
	Of      int                     `json:"of"`
	Within  map[sizing.Resource]int `json:"within_tolerance"`
	InRange map[sizing.Resource]int `json:"in_range"`
	Host    string                  `json:"host"`
	Commit  string                  `json:"commit,omitempty"`
	Seconds int                     `json:"seconds"`
}

func scoreOf(cases []outcome) score {
	s := score{Kind: "score", Of: len(cases), Within: map[sizing.Resource]int{}, InRange: map[sizing.Resource]int{}}
	for _, c := range cases {
		if c.Passed {
			s.Passed++
		}
		for r, f := range c.Figures {
			if f.within() {
				s.Within[r]++
			}
			if f.Low <= f.Measured && f.Measured <= f.High {
				s.InRange[r]++
			}
		}
	}
	return s
}
