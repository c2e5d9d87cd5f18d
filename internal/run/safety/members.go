package safety

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/results/proof"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

// dissentPolls is in how many polls in a row a node must list other voters. They span settleTimeout,
// and counting them keeps a stall of the host from passing for that time.
const dissentPolls = int(settleTimeout / recheckAfter)

// AddMembers adds the members property to the Proof of a run that has changed the members.
func AddMembers(ctx context.Context, sys loadgen.System, run *record.Run, o Options) {
	if !slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return f.Membership != nil }) {
		return
	}
	p := notChecked("HISTORY=0")
	if !o.Skip {
		p = expectedAfter(run).check(ctx, cluster.Cluster{System: sys, Members: func() []int { return o.Members }})
	}
	if why := mayDisagree(sys, run); why != "" && p.Result == record.Failed {
		p = notChecked(why + ": " + p.Text)
	}
	run.Proof.Members = p
	proof.Conclude(&run.Proof)
}

// mayDisagree returns why a correct system could end with other voters, or "".
func mayDisagree(sys loadgen.System, run *record.Run) string {
	_, forgotten := Forgotten(run)
	restarts := func(f record.Fault) bool { return injectedKind(f).Kills() || f.Died() != "" }
	switch {
	case forgotten || run.Cluster.Durable == record.Memory && slices.ContainsFunc(run.Faults, restarts):
		return "nodes lost log entries, as DURABLE=" + run.Cluster.Durable + " permits"
	case loadgen.CapabilitiesOf(sys).Safety.Inspector == nil:
		return "the servers may change their voters by themselves"
	case slices.ContainsFunc(run.Cluster.Unscripted, func(c record.MemberChange) bool { return c.AtS == 0 }):
		return "the voters had changed before the run"
	}
	return ""
}

// configuration is what a run's membership changes must have led to.
type configuration struct {
	voters []int
	open   []int  // the nodes of a change with an unknown outcome
	down   []int  // the nodes that need not respond
	index  uint64 // the leader's, after the last complete change
}

func expectedAfter(run *record.Run) configuration {
	c := configuration{voters: run.Cluster.Voters()}
	for _, n := range run.Cluster.Nodes {
		if n.Err != "" {
			c.down = append(c.down, n.ID)
		}
	}
	for _, f := range run.Faults {
		if kind := injectedKind(f); kind == fault.Corrupt || kind == fault.FillDisk {
			c.down = append(c.down, f.Nodes...)
		}
		switch m := f.Membership; {
		case m == nil:
		case m.Failure != "":
			c.open = append(c.open, m.Added, m.Removed)
		default:
			c.voters = slices.DeleteFunc(append(c.voters, m.Added), func(id int) bool { return id == 0 || id == m.Removed })
			c.index = max(c.index, m.Applied)
		}
	}
	c.voters = c.decided(c.voters)
	return c
}

// decided returns, in order, those of the nodes whose role is known.
func (c configuration) decided(nodes []int) []int {
	return slices.DeleteFunc(slices.Sorted(slices.Values(nodes)), func(id int) bool { return slices.Contains(c.open, id) })
}

// hasApplied reports whether a node is level with its leader and beyond the last change, so that
// lag cannot explain what it lists.
func (c configuration) hasApplied(n loadgen.NodeStatus, leader *loadgen.NodeStatus) bool {
	return n.Applied > c.index && cluster.SteadyState([]loadgen.NodeStatus{n}, leader, 0) == nil && n.Applied >= leader.Applied
}

// check polls the nodes until each lists the voters, or one has kept listing others.
func (c configuration) check(ctx context.Context, members cluster.Cluster) record.Property {
	dissent := map[int]string{} // a node must not escape by falling silent
	polls := map[int]int{}
	for began := time.Now(); ; {
		nodes := members.Ask(ctx)
		var agree, mute int
		var lasting []string
		why, limit := "", settleTimeout
		for _, id := range c.voters {
			n, before := loadgen.StatusOf(nodes, id), polls[id]
			switch polls[id] = 0; {
			case n.Err != nil && slices.Contains(c.down, id):
			case n.Err != nil:
				why = fmt.Sprintf("node %d did not respond", id)
			case len(n.Voters) == 0 && !n.Learner:
				mute++
			case slices.Equal(c.decided(n.Voters), c.voters):
				agree++
				delete(dissent, id)
			default:
				view := fmt.Sprint("the voters ", slices.Sorted(slices.Values(n.Voters)))
				if n.Learner {
					view = "itself as a learner"
				}
				dissent[id] = fmt.Sprintf("node %d lists %s at index %d", id, view, n.Applied)
				if c.hasApplied(n, loadgen.Leading(nodes)) {
					polls[id], limit = before+1, 2*recoveryTimeout
				}
			}
			if polls[id] > dissentPolls {
				lasting = append(lasting, dissent[id])
			} else if dissent[id] != "" {
				why = dissent[id] + ", but may be lagging"
			}
		}
		text := fmt.Sprintf("%d of %d nodes list the voters %v", agree, len(c.voters), c.voters)
		switch {
		case lasting != nil:
			return coded(failed(append(lasting, fmt.Sprintf("the acknowledged changes had led to %v by index %d", c.voters, c.index))...), codeVoters)
		case why != "":
		case mute > 0 && agree <= 1:
			return inapplicable("the followers do not report their own view of the members")
		case c.open != nil:
			return notChecked("the outcome of a membership change is unknown")
		case mute == 0 && 2*agree > len(c.voters):
			return record.Property{Result: record.Passed, Text: text}
		default:
			why = "only " + text
		}
		if time.Since(began) > limit || !wait.Sleep(ctx, recheckAfter) {
			return notChecked(why)
		}
	}
}
