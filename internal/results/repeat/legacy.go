package repeat

import (
	"slices"
	"strings"

	"raftrig/record"
)

// withFormerThreading adds the threading of an Aeron run of a release up to 1ecc5123, which had a
// different default on shared cores. Its nodes report a sleep, but no longest sleep.
func withFormerThreading(options []string, nodes []record.Node) []string {
	for _, n := range nodes {
		if s := n.Settings; s["idle-ns"] != "" && s["max-idle-ns"] == "" && s["spin"] == "0" && s["idle-ns"] != "backoff" {
			for _, former := range []string{"THREADING=" + s["threading"], "IDLE_NS=" + s["idle-ns"]} {
				name, _, _ := strings.Cut(former, "=")
				if !slices.ContainsFunc(options, func(o string) bool { return strings.HasPrefix(o, name+"=") }) {
					options = append(options, former)
				}
			}
		}
	}
	return options
}

// withFormerRuntime adds etcd's own garbage collection and commit interval to a run of a release up
// to 1ecc5123, whose tuned profile kept them.
func withFormerRuntime(options []string, r *record.Run) []string {
	c := r.Cluster
	if r.Product != "etcd" || c.Setting(record.Profile) != record.Tuned || c.Setting("log-level") != "error" || c.Setting("GOGC") != "" {
		return options
	}
	const flags, interval = "SERVER_FLAGS=", "--backend-batch-interval=100ms"
	switch i := slices.IndexFunc(options, func(o string) bool { return strings.HasPrefix(o, flags) }); {
	case i < 0:
		options = append(options, flags+interval)
	case options[i] != flags: // an empty one stands for a secret
		options[i] = flags + interval + " " + strings.TrimPrefix(options[i], flags)
	}
	return append(options, "SERVER_ENV.GOGC=100")
}
