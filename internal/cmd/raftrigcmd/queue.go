package raftrigcmd

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study"
	"raftrig/rig"
)

// inTurn yields the products of faults that this host can build. It announces the time of
// all, and has a terminal add those that follow to the current one's.
func (s *session) inTurn(products []*rig.Product) iter.Seq[*rig.Product] {
	return func(yield func(*rig.Product) bool) {
		var names, parts []string
		var left time.Duration
		times := map[*rig.Product]time.Duration{}
		for _, p := range products {
			if len(products) > 1 {
				times[p] = s.estimate(p).Round(time.Second)
			}
			if times[p] > 0 {
				names, parts, left = append(names, p.Name), append(parts, fmt.Sprint(p.Name, " ", times[p])), left+times[p]
			}
		}
		if left > 0 {
			fmt.Fprintf(s.Stderr, "estimate: %s, plus builds: %s\n", study.Ends(left), strings.Join(parts, ", "))
		}
		defer terminal.Queue("", 0)
		for _, p := range products {
			if times[p] > 0 {
				names, left = names[1:], left-times[p]
			}
			terminal.Queue(strings.Join(names, ", "), left)
			if missing, _ := p.Missing(s.ctx); missing != "" { // the product's command reports an error
				s.printf("SKIP %s: %s\n", p.Name, missing)
			} else if why := s.ruledOut(p, "faults"); why != "" && len(products) > 1 {
				s.printf("SKIP %s: n/a: %s\n", p.Name, why)
			} else if !yield(p) {
				return
			}
		}
	}
}

// ruledOut says which option of a command the product cannot take with any settings, or is empty.
func (s *session) ruledOut(p *rig.Product, command string) string {
	switch {
	case option.RAFT_GROUPS.Row().AppliesTo(command) && slices.Min(option.GroupCounts(s.options)) > 1 && p.LacksGroups(s.ctx):
		return "it does not take RAFT_GROUPS"
	case option.APPLY.Row().AppliesTo(command) && s.options.Duration(option.APPLY, 0) > 0 && p.LacksApply(s.ctx):
		return "it does not take APPLY"
	}
	return ""
}

// estimate is 0 for a product that has nothing to run, or whose command will report an error.
func (s *session) estimate(p *rig.Product) time.Duration {
	if missing, err := p.Missing(s.ctx); missing != "" || err != nil || s.ruledOut(p, "faults") != "" {
		return 0
	}
	plan, _ := p.Planned(s.ctx, "faults")
	if plan == nil {
		return 0
	}
	estimate, _ := s.dryRun(*plan)
	return estimate
}
