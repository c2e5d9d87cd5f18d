package cluster

import (
	"fmt"

	"raftrig/loadgen"
)

// ID returns what the nodes call their cluster, or "". A server's text may have any length.
func ID(nodes []loadgen.NodeStatus) string {
	for _, n := range nodes {
		if n.ClusterID != "" {
			return fmt.Sprintf("%.200s", n.ClusterID)
		}
	}
	return ""
}
