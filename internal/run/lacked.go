package run

import (
	"slices"

	"raftrig/loadgen"
)

// lacked names the capabilities that this run would have used, and that the product does not
// have, as records spell them. The result is never nil, because nil means unknown in a record.
func (r *Run) lacked() []string {
	k, has, existing := r.knobs, r.can, r.target.IsExisting(r.nodes)
	safety := !k.SkipSafety
	noDigest := !slices.ContainsFunc(r.nodes, func(n loadgen.NodeStatus) bool { return n.Digest != "" })
	lacked := []string{}
	for _, x := range []struct {
		name            string
		wanted, missing bool
	}{
		{"Inspector", safety, has.Safety.Inspector == nil},
		{"Hasher", safety && noDigest && len(r.nodes) > 1, has.Safety.Hasher == nil},
		{"Pinner", r.wantsProbe(), !r.probe.PerNode()},
		{"Auditor", safety && k.Workload != "", has.Safety.Audit == nil},
		{"Source", k.Observe, has.Observation.Observe == nil},
		{"Pinger", k.Observe && existing, has.Observation.Ping == nil},
		{"Reserver", existing, has.Storage.Reserver == nil},
	} {
		if x.wanted && x.missing {
			lacked = append(lacked, x.name)
		}
	}
	return lacked
}

// described reports whether the client works from a description of an unmodified server, which it
// therefore has to test.
func (r *Run) described() bool { return r.can.Safety.SelfTest != nil && r.can.Safety.Inspector == nil }
