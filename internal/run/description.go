package run

import (
	"time"

	"raftrig/internal/option/knobs"
	"raftrig/internal/run/target"
	"raftrig/internal/text/runname"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// description is the part of a run's record that is known before the load, and that the rig does not know.
type description struct {
	// base is also the first partial record.
	base record.Run

	preload        bool
	wantLeader     int
	script         *script
	readerTrips    map[int]time.Duration // by node
	membershipNote string                // for the verdict; empty if the nodes were shown to be one cluster
}

// describe describes a run that starts now, on a cluster with so many hosts whose members are nodes.
func describe(t *target.Target, hosts int, nodes []loadgen.NodeStatus, k *knobs.Knobs, productFlags map[string]string,
	s *script, conditions *record.Conditions) (*description, error) {
	base := record.Run{Schema: record.Schema, Product: t.Product.Name, Started: time.Now(), Script: s.text(), Conditions: conditions}
	var err error
	if base.Cluster, err = t.Describe(nodes, hosts); err != nil {
		return nil, err
	}
	if hosts > len(nodes) {
		base.Cluster.Addresses = hosts
	}
	if k.WantPreload {
		base.Cluster.StateBytes = k.StateBytes()
	}
	if leader := loadgen.Leading(nodes); leader != nil {
		base.AppliedBefore = leader.Count
	}
	base.Environment = record.HostEnvironment()
	base.Knobs.Product = secret.Settings(productFlags)
	return &description{base: base, preload: k.WantPreload, wantLeader: k.Leader, script: s}, nil
}

// annotate adds the description to a record that the rig has made.
func (d *description) annotate(run *record.Run) {
	base := &d.base
	run.Product, run.Cluster, run.Environment, run.AppliedBefore = base.Product, base.Cluster, base.Environment, base.AppliedBefore
	run.Name, run.Conditions, run.Script = runname.Get(), base.Conditions, base.Script
	run.Knobs.Product, run.Knobs.PaceReason, run.Knobs.Idle = base.Knobs.Product, base.Knobs.PaceReason, base.Knobs.Idle
	run.Knobs.Preload = d.preload
	if d.wantLeader > 1 { // node 1 is the default
		run.Knobs.Leader = d.wantLeader
	}
	if d.script != nil { // the rig knows only the longest that the script may take
		run.Knobs.MeasureS = d.script.minWindow.Seconds()
	}
	for i, reader := range run.Readers {
		run.Readers[i].RoundTripUS = float64(d.readerTrips[reader.Node]) / 1e3
	}
}

// noteTrafficCost prints the cost of an open loop's cross-zone traffic before it is incurred.
func noteTrafficCost(c record.Cluster, load loadgen.Config, note func(string)) {
	if load.Mode != loadgen.Open {
		return
	}
	length := load.Warmup + load.Measure
	writesPerS := load.Scheduled(0, length) / length.Seconds() * (1 - load.Reads)
	if text := c.TrafficCost(writesPerS, load.MeanSize()); text != "" {
		note(text)
	}
}
