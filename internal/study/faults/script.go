package faults

import (
	"context"
	"fmt"
	"io"
	"slices"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/search"
	"raftrig/internal/system/exit"
)

// script returns the user's steps, or else the default ones, if they have an effect on these nodes.
func (s *faultRuns) script(ctx context.Context, nodes []engine.Node, running bool) (steps fault.Script, err error) {
	if text := s.Subject.Options().Text(option.FAULTS); text == "" {
		if steps, err = s.defaultScript(ctx, running, s.durability(nodes)); err != nil {
			return nil, err
		}
	} else if steps, err = fault.Read(text, nodes[len(nodes)-1].Node); err != nil {
		return nil, option.About(option.FAULTS, exit.Usagef("FAULTS: %v", err))
	}
	if err := steps.CheckEffect(fault.Cluster{Members: cluster.Numbers(nodes)}, s.Rates[0]); err != nil {
		return nil, option.About(option.FAULTS, exit.Usagef("FAULTS: %v", err))
	}
	return steps, nil
}

// allSteps returns the default script, before it is adapted to the hosts.
func (s *faultRuns) allSteps() fault.Script {
	if s.quick {
		return fault.Quick()
	}
	steps, _ := fault.Parse(fault.DefaultScript, fault.AnyNode)
	return steps
}

// defaultScript returns the default faults that can be made here and that the durability promises to
// survive, and names the others.
func (s *faultRuns) defaultScript(ctx context.Context, running bool, durable string) (fault.Script, error) {
	steps := s.allSteps()
	var kinds []fault.Kind
	for _, step := range steps {
		if kind := step.Fault.Kind; !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	var lacks map[fault.Kind]string
	ask := func() (err error) {
		if lacks, err = s.Subject.Lacks(ctx, kinds); err == nil && s.Subject.Engine.Uses("SERVER_ELECTION_TIMEOUT") {
			var nodes []engine.Node
			nodes, err = s.Subject.Nodes(ctx)
			steps = steps.Stretched(electionTimeout(nodes))
		}
		return err
	}
	// Disk faults depend on the nodes' files, and remote hosts get their programs with a start.
	needsNodes := steps.Has(fault.FillDisk) || s.Subject.Engine.Uses("SERVER_ELECTION_TIMEOUT") || s.Subject.Options().Text(option.TRANSPORT) == "ssh"
	var err error
	if running || !needsNodes {
		err = ask()
	} else {
		err = s.Subject.Fresh(ctx, spec.Servers{}, ask)
	}
	if err != nil {
		return nil, err
	}
	steps = slices.DeleteFunc(steps, func(step fault.Step) bool {
		why := lacks[step.Fault.Kind]
		if why != "" {
			fmt.Fprintf(s.notes, "skipped: %s: requires %s\n", step.Text, why)
		}
		return why != ""
	})
	if steps = promised(steps, durable, s.notes); len(steps) == 0 {
		return nil, study.Unproven("every step of the script was skipped: remove QUICK, or set FAULTS")
	}
	return steps, nil
}

// durability returns that of the running nodes, or else that of new ones. It is "" if unknown.
func (s *faultRuns) durability(nodes []engine.Node) string {
	for _, n := range nodes {
		if n.Err == nil && n.Durable != "" {
			return n.Durable
		}
	}
	return s.Subject.Options().Text(option.DURABLE)
}

// promised returns the steps that stay within a durability, as a search does, and names the others.
func promised(steps fault.Script, durable string, skipped io.Writer) fault.Script {
	if durable == "" {
		return steps
	}
	return slices.DeleteFunc(steps, func(step fault.Step) bool {
		why := search.Unpromised(step.Fault.Kind, durable)
		if why != "" {
			fmt.Fprintf(skipped, "skipped: %s: %s\n", step.Text, why)
		}
		return why != ""
	})
}
