package raftrigcmd

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"time"

	"raftrig/internal/render/terminal"
	"raftrig/internal/study"
	"raftrig/rig"
)

// queue yields the products of faults that this host can build. It announces the time of
// all, and has a terminal add those that follow to the current one's.
func (c faultCampaign) queue(ctx context.Context, products []*rig.Product) iter.Seq[*rig.Product] {
	return func(yield func(*rig.Product) bool) {
		var names, parts []string
		var left time.Duration
		times := map[*rig.Product]time.Duration{}
		for _, p := range products {
			if len(products) > 1 {
				times[p] = c.estimate(ctx, p).Round(time.Second)
			}
			if times[p] > 0 {
				names, parts, left = append(names, p.Name), append(parts, fmt.Sprint(p.Name, " ", times[p])), left+times[p]
			}
		}
		if left > 0 {
			fmt.Fprintf(c.out.Stderr, "estimate: %s, plus builds: %s\n", study.Ends(left), strings.Join(parts, ", "))
		}
		defer terminal.Queue("", 0)
		for _, p := range products {
			if times[p] > 0 {
				names, left = names[1:], left-times[p]
			}
			terminal.Queue(strings.Join(names, ", "), left)
			if missing, _ := p.Missing(ctx); missing != "" { // the product's command reports an error
				c.out.printf("SKIP %s: %s\n", p.Name, missing)
			} else if why := ruledOut(ctx, c.options, p, "faults"); why != "" && len(products) > 1 {
				c.out.printf("SKIP %s: n/a: %s\n", p.Name, why)
			} else if !yield(p) {
				return
			}
		}
	}
}

// estimate is 0 for a product that has nothing to run, or whose command will report an error.
func (c faultCampaign) estimate(ctx context.Context, p *rig.Product) time.Duration {
	if missing, err := p.Missing(ctx); missing != "" || err != nil || ruledOut(ctx, c.options, p, "faults") != "" {
		return 0
	}
	plan, _ := p.Planned(ctx, "faults")
	if plan == nil {
		return 0
	}
	estimate, _ := c.plans.dryRun(ctx, *plan)
	return estimate
}
