package record

import (
	"fmt"
	"strconv"
)

// Names of the settings that describe a replicated stream.
const (
	Replicas    = "num_replicas"
	Storage     = "storage"
	PersistMode = "persist_mode"
)

// Setting returns a setting of the first node that reports it, or "".
func (c Cluster) Setting(name string) string {
	for _, n := range c.Nodes {
		if value := n.Settings[name]; value != "" {
			return value
		}
	}
	return ""
}

// ClusterNotes are the facts about the cluster that a reader of the figures must know.
func (r *Run) ClusterNotes() (notes []string) {
	c := r.Cluster
	switch replicas, _ := strconv.Atoi(c.Setting(Replicas)); {
	case !c.Foreign:
	case replicas == 1:
		notes = append(notes, "the stream has one replica, so no Raft replication was measured")
	case replicas > len(c.Nodes):
		notes = append(notes, fmt.Sprintf("only %d of the stream's %d replicas were reached: the others are down or missing from ENDPOINTS", len(c.Nodes), replicas))
	}
	if c.Setting(Profile) == Custom {
		notes = append(notes, "the servers have settings from their own file or environment, which are not recorded")
	}
	if r.Proof.Remark != "" {
		notes = append(notes, r.Proof.Remark)
	}
	if c.OtherWrites > 0 {
		notes = append(notes, fmt.Sprintf("other clients made at least %d writes during the run, beside its own %d: the figures include the effect of their load", c.OtherWrites, r.AckedTotal))
	}
	if r.MeasuredS > 0 {
		if text := c.TrafficCost(r.Throughput()*(1-r.Knobs.Reads), r.Knobs.MeanSize()); text != "" {
			notes = append(notes, text)
		}
	}
	return append(notes, r.burstNotes()...)
}

// TrafficCost estimates what EC2 charges for replicating writes of size bytes to other
// zones. It counts only the payload, and returns "" below a dollar an hour.
func (c Cluster) TrafficCost(writesPerS float64, size int) string {
	const dollarsPerGB = 0.02 // 0.01 in each direction
	leader := c.Node(c.LeaderBefore)
	if c.Topology != "multi_az" || c.Emulated || leader == nil || leader.Zone == "" {
		return ""
	}
	copies := 0
	if c.RemoteLeader() != nil {
		copies++ // from the client
	}
	for _, n := range c.Nodes {
		if n.Err == "" && n.Zone != "" && n.Zone != leader.Zone {
			copies++
		}
	}
	gbPerHour := writesPerS * float64(size) * float64(copies) * 3600 / 1e9
	if gbPerHour*dollarsPerGB < 1 {
		return ""
	}
	return fmt.Sprintf("this load sends at least %.0f GB an hour across zones, which costs %.1f $ an hour on EC2 (%g $ per GB)", gbPerHour, gbPerHour*dollarsPerGB, dollarsPerGB)
}
