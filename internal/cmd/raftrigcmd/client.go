package raftrigcmd

import (
	"slices"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/parent"
	"raftrig/rig"
)

// doProduct carries out a product's goal. Only a client that the user has asked for may start a
// cluster: the runs of a plan must fail when theirs is gone.
func (s *session) doProduct(g goal) error {
	do := (*rig.Product).Do
	if s.byMake { // make has handled the prerequisites
		do = (*rig.Product).Step
	}
	run := func(p *rig.Product, streams rig.Streams) error { return do(p, s.ctx, streams, g.command) }
	if g.command == "faults" && option.IsAll(s.options.Text(option.FAULTS)) {
		return s.safety(g.product)
	}
	if g.command != "client" {
		return run(g.product, s.Streams)
	}
	if s.byMake {
		g.product.AssumeBuilt()
	}
	named, err := g.product.With(s.options.RunName(g.product.Uses())...)
	if err != nil {
		return err
	}
	return named.OnCluster(s.ctx, s.Streams, func(temporary bool) error { return s.checkClient(g, temporary) }, run)
}

// checkClient refuses a wrong load before a cluster is started for it, and server options if none is.
func (s *session) checkClient(g goal, temporary bool) error {
	if !temporary {
		if len(s.serverOptions) > 0 {
			return exit.Usagef("%s does not apply to client on a cluster that was already started: give it to up, or stop the cluster first", s.serverOptions[0])
		}
		return nil
	}
	if s.byMake {
		parent.Follow() // a killed make passes no signal on
	}
	err := s.precheckCommand(g)
	if err == nil {
		err = g.product.Precheck(s.ctx, g.command)
	}
	if err == nil {
		err = g.product.PrecheckClient(s.ctx, s.aside(), g.command, true)
	}
	return err
}

// fetchStranded fetches the records that a lost connection has left on the client's host, before a
// command that uses the fleet or the records. deploy and destroy fetch all records themselves.
func (s *session) fetchStranded(g goal) {
	uses := option.TRANSPORT.Row().AppliesTo(g.command) || slices.Contains([]string{"extend", "report", "timeline"}, g.command)
	if !uses || s.options.Has(option.LOGS) && g.command == "diagnose" || slices.Contains([]string{"build", "doctor"}, g.command) || !fleet.HasStranded(s.Root) {
		return
	}
	// A failure is printed, but it is not this command's.
	_ = s.OnFleet(s.ctx, rig.Streams{Stderr: s.Stderr}, s.passed(), "", func(hosts control.Controller) error { return hosts.PullStranded(s.ctx) })
}
