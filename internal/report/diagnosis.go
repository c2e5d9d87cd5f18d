package report

import (
	"cmp"
	"fmt"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/explain"
	"raftrig/internal/report/chart"
	"raftrig/internal/results/served"
	"raftrig/internal/text/display"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// diagnosed is a run with its diagnosis, and the figures that divide its latency further.
type diagnosed struct {
	Text  string
	Facts []fact
}

// CauseName is the first cause of a run that stored one.
func (r *run) CauseName() string {
	if r.Rec == nil || r.Rec.Diagnosis == nil {
		return ""
	}
	return explain.Cause(r.Rec).Name
}

func diagnose(one *run) diagnosed {
	r := one.Rec
	text := strings.Join(diagnosis.Lines(explain.Answer(r), false), "\n")
	d := diagnosed{Text: strings.Map(display.Rune, text)}
	if only := served.Of(r); only != nil {
		d.Facts = append(d.Facts, fact{"served requests only", tailText(*only)})
	}
	for _, op := range r.Operations {
		text := tailText(op.Latency)
		if op.Conflicts > 0 {
			text += fmt.Sprintf("; %d of %d met a conflict", op.Conflicts, op.OK)
		}
		if op.Missing > 0 {
			text += fmt.Sprintf("; no event for %d of the acknowledged writes", op.Missing)
		}
		d.Facts = append(d.Facts, fact{op.Name + " latency", text})
	}
	for _, x := range r.Readers {
		if x.Latency != nil {
			d.Facts = append(d.Facts, fact{fmt.Sprint("reads from node ", x.Node), tailText(*x.Latency)})
		}
	}
	for _, x := range r.Sizes {
		d.Facts = append(d.Facts, fact{fmt.Sprintf("writes of %d\u00a0B", x.Bytes), tailText(x.Latency)})
	}
	if s := r.Proof.Staleness; s != nil {
		d.Facts = append(d.Facts, fact{"stale reads", fmt.Sprintf("%d of %d checked", s.Age.Count, s.Reads)})
		if s.Age.Count > 0 {
			d.Facts = append(d.Facts, fact{"age of stale reads", tailText(s.Age)})
		}
	}
	if x := r.WriteAmplification(); x > 0 {
		d.Facts = append(d.Facts, fact{"disk bytes per byte written", tenths(x)})
	}
	return d
}

// tailText lists the percentiles for which there are enough values, and the maximum.
func tailText(d record.Distribution) string {
	text := func(p record.Percentile) string { return p.Name() + " " + p.Bound() + chart.FormatUS(p.US) }
	return cmp.Or(listing.JoinFunc(d.Figures(50, 99, 99.9, 100), ", ", text), "-")
}
