package run

import (
	"slices"

	"raftrig/internal/option/knobs"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
)

// lacked names the capabilities that this run would have used, and that the product does not
// have, as records spell them. The result is never nil, because nil means unknown in a record.
func lacked(k *knobs.Knobs, conn *connection, nodes []loadgen.NodeStatus, probe *safety.Probe) []string {
	has, existing := conn.can, conn.target.IsExisting(nodes)
	checksSafety := !k.SkipSafety
	noDigest := !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Digest != "" })
	lacked := []string{}
	for _, x := range []struct {
		name            string
		wanted, missing bool
	}{
		{"Inspector", checksSafety, has.Safety.Inspector == nil},
		{"Hasher", checksSafety && noDigest && len(nodes) > 1, has.Safety.Hasher == nil},
		{"Pinner", wantsProbe(k, conn), !probe.PerNode()},
		{"Auditor", checksSafety && k.Workload != "", has.Safety.Audit == nil},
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
