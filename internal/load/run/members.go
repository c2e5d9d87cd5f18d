package cli

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/record"
)

// readRoster parses -members, -spares and -non-voters, once. Without them all hosts are members.
func (c *command) readRoster(hosts int) error {
	if c.roster != nil || c.voters == "" && c.spares == "" && c.nonVoters == "" {
		return nil
	}
	var lists [2][]int
	for i, text := range []string{c.voters, c.spares} {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
			id, err := strconv.Atoi(word)
			if err != nil || id < 1 || id > hosts || slices.Contains(slices.Concat(lists[:]...), id) {
				return loadgen.Usagef("-members %q -spares %q: expected node numbers from 1 to %d with commas, each once", c.voters, c.spares, hosts)
			}
			lists[i] = append(lists[i], id)
		}
	}
	var nonVoters []int
	for word := range strings.FieldsFuncSeq(c.nonVoters, func(r rune) bool { return r == ',' }) {
		id, _ := strconv.Atoi(word)
		if !slices.Contains(slices.Concat(lists[:]...), id) {
			return loadgen.Usagef("-non-voters %q: expected numbers from -members or -spares, with commas", c.nonVoters)
		}
		nonVoters = append(nonVoters, id)
	}
	if lists[0] == nil {
		return loadgen.Usagef("-spares %q: requires -members", c.spares)
	}
	c.roster = faults.NewRoster(lists[0], lists[1]).WithNonVoters(nonVoters)
	return nil
}

// membersOnly returns dial without the events that a spare or a removed node is down, or
// that a new member is up.
func (c *command) membersOnly(dial func(loadgen.Wiring) (loadgen.Client, error)) func(loadgen.Wiring) (loadgen.Client, error) {
	return func(w loadgen.Wiring) (loadgen.Client, error) {
		note := w.Event
		var hidden uint64 // a bit for each node whose Down event was
		w.Event = func(e record.Event) {
			switch bit := uint64(1) << uint(e.Node); {
			case e.Kind == record.Down && !c.roster.Has(e.Node):
				hidden |= bit
			case e.Kind == record.Up && hidden&bit != 0:
				hidden &^= bit
			default:
				note(e)
			}
		}
		return dial(w)
	}
}

func numbers(nodes []loadgen.NodeStatus) (ids []int) {
	for _, n := range nodes {
		ids = append(ids, n.Node)
	}
	return ids
}

// addMembers records the nodes that the script has added, and the membership changes that
// it has not made.
func (c *command) addMembers(ctx context.Context, sys loadgen.System, run *record.Run, w *watch, hosts []string) {
	for _, f := range run.Faults {
		m := f.Membership
		if m == nil || m.Added == 0 {
			continue
		}
		n := loadgen.StatusOf(c.ask(context.WithoutCancel(ctx), sys), m.Added)
		joined := record.Node{ID: m.Added, Addr: cmp.Or(n.Addr, hosts[m.Added-1]), Version: n.Version, Settings: secret.Settings(n.Settings), Build: n.Build}
		run.Cluster.Joined = append(run.Cluster.Joined, joined)
		if n.Err == nil {
			w.add(m.Added, c.topology == "netns" || isLocal(hosts[m.Added-1]))
		}
	}
	_ = c.describe(run.Cluster.Joined, new(record.Cluster), len(hosts)) // it has succeeded before the run
	run.Cluster.Unscripted = c.changes.Unscripted(run, c.product.Form != nil)
}
