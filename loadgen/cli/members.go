package cli

import (
	"slices"
	"strconv"
	"strings"

	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/record"
)

// readRoster parses -members and -spares, once. Without them all hosts are members.
func (c *command) readRoster(hosts int) error {
	if c.roster != nil || c.voters == "" && c.spares == "" {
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
	if lists[0] == nil {
		return loadgen.Usagef("-spares %q: requires -members", c.spares)
	}
	c.roster = faults.NewRoster(lists[0], lists[1])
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
