package choose

import (
	"fmt"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/text/display"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Result has a table per class, and then a paragraph per product. It requires conclude.
func (c *Strategy) Result() render.Result {
	var d render.Document
	var legend render.Notes
	if c.Reads > 0 {
		legend = append(legend, c.readsNote())
	}
	if c.measures(figures.PartRate) {
		for _, all := range c.tables() {
			title := render.Heading(all[0].Class.Title())
			if all[0].Runs == 0 {
				title = "Not measured"
			}
			d = append(d, title, c.table(all))
		}
		legend = append(legend, `"Faster than" lists only statistically significant differences within a table.`,
			"Cores (leader, each follower) and memory are measured at half the rate.")
		if c.measures(figures.PartCrashes) && c.products[0].usualCrashes() {
			legend = append(legend, "Failover is measured with the log on disk (DURABLE=written).")
		}
	}
	d = append(d, legend)
	for _, p := range c.products {
		lines := p.summary(c.SLO)
		for i := 1; i < len(lines); i++ {
			lines[i] = "  " + lines[i]
		}
		d = append(d, render.Notes(lines))
	}
	return render.With(c.products, d)
}

// readsNote has the share of reads, and the floors that are known.
func (c *Strategy) readsNote() string {
	text := fmt.Sprintf("%.3g%% of the requests are reads. Rates are those of all requests.", 100*c.Reads)
	floors := results.Distinct(results.Apart(c.Reads), func(q results.Requests) string {
		return q.FloorNote(results.Map(c.products, func(p *product) results.Timing { return p.Half.Of(q) }), display.Latency)
	})
	if floors != nil {
		text += " In parentheses is p50 over the floor of those requests. " + strings.Join(floors, " ")
	}
	return text
}

// summary returns a headline and the lines that support it.
func (p *product) summary(slo record.SLO) []string {
	if p.Broken != "" {
		return []string{fmt.Sprintf("%s: safety violation: %s", p.Product, p.Broken)}
	}
	lines := []string{p.Product + ":"}
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if r := p.Confirmed; r != nil {
		if r.AtLeast != "" {
			add("this is a lower bound: %s", r.AtLeast)
		}
		lines[0] = fmt.Sprintf("%s sustains %s req/s at %s: %s", p.Product, results.AtLeast.If(r.AtLeast != "").Mark(ladder.FormatRate(r.Rate)), slo, r.Evidence())
		if failed := ladder.FormatRate(r.LowestFailed); r.LowestFailed > r.Rate {
			add("lowest rate that failed: %s req/s", failed)
		} else if r.LowestFailed > 0 {
			add("lowest rate that failed: %s req/s, in a short run; stalls occur at lower rates too", failed)
		}
		if p.RemoteLeader {
			add("the leader was outside the client's zone, which adds a round trip between zones")
		}
		if !r.Publishable() {
			add("not publishable: that requires runs of at least %v", results.MinWindow)
		}
	} else if p.Unconfirmed != "" {
		lines[0] = fmt.Sprintf("%s has no confirmed rate at %s", p.Product, slo)
		add("%s", p.Unconfirmed)
		if p.outOfTime {
			add("run the same command again to continue")
		}
	}
	if l := p.Limit; l != nil {
		text := l.Lines()
		add("limit at %s req/s: %s", ladder.FormatRate(l.Rate), text[0])
		lines = append(lines, text[1:]...)
	}
	if o := p.RateSLO; o != nil {
		add("%s: %s", o.SLO, o.Word())
	}
	if p.Cold {
		add("cold: the JIT compilers had not settled, so it is not ranked")
	}
	if p.HalfBound == results.AtMost {
		add("the latencies at half the rate are upper bounds: the host was saturated or the client stalled")
	}
	if p.Forgotten > 0 {
		add("runs disturbed by the host or a missing node: %d", p.Forgotten)
	}
	for _, name := range append([]string{stepClosed, stepClosed100}, throughputKinds...) {
		if runs := p.closed(name); runs.Runs() > 0 || runs.Unsupported != "" {
			add("closed loop%s: %s", kinds[name].label(), runs.Describe())
		}
	}
	for _, name := range []string{stepCrash, stepStockCrash} {
		if r := p.crashed(name); len(r.Outages) > 0 {
			add("unavailable for %s after a leader crash%s; crashes: %d", r.Failover(), kinds[name].label(), len(r.Outages))
		} else if r.Crash != "" {
			add("no failover time%s: %s", kinds[name].label(), r.Crash)
		}
	}
	if n := len(p.curve); n > 0 {
		add("latency curve from %s to %s req/s; runs: %d", ladder.FormatRate(p.curve[0].Rate), ladder.FormatRate(p.curve[n-1].Rate), n)
	}
	if p.Error != "" {
		add("error: %s", p.Error)
	}
	return append(lines, p.Quick.Lines()...)
}
