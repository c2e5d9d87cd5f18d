package record

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// ExistingCluster names the Fingerprint in an Identity. It is among the servers' settings, so that
// two clusters share no sweep and no median, but can be compared with each other.
const ExistingCluster = "server.existing-cluster"

// Existing reports whether the run has not started its cluster.
func (c Cluster) Existing() bool { return c.Foreign || c.Topology == "existing" }

// Fingerprint tells existing clusters apart, and is empty for any other. It is a hash of the members'
// addresses and, after a hyphen, one of the ID if that is known. Neither suffices alone: port forwards
// give different clusters the same addresses, and etcd's ID depends only on its initial configuration.
func (c Cluster) Fingerprint() string {
	if !c.Existing() {
		return ""
	}
	var addrs []string
	for _, n := range c.Nodes {
		if n.Addr != "" {
			addrs = append(addrs, n.Addr)
		}
	}
	if addrs == nil { // as in a public record
		return c.ID
	}
	slices.Sort(addrs)
	hash := func(text string) string { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(text))) }
	if c.ID == "" {
		return hash(strings.Join(addrs, " "))
	}
	return hash(strings.Join(addrs, " ")) + "-" + hash(c.ID)
}
