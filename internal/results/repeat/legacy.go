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
