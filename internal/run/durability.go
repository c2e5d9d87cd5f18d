package run

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/host/started"
	"raftrig/internal/text/hint"
	"raftrig/loadgen"
	"raftrig/record"
)

// checkDurability refuses a cluster whose nodes report another durability than the run wants.
func checkDurability(c record.Cluster, want string, note func(string)) error {
	have := c.Durable
	switch {
	case want == "" || want == have:
		return nil
	case have == "":
		if c.Setting(record.Profile) == record.Custom {
			note("warning: DURABLE=" + want + " was not checked, because the nodes have settings that raftrig cannot read: move them to SERVER_CONFIG")
		}
		return nil
	case c.Setting(started.ConfigHash) != "":
		return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: give DURABLE=%[1]s, or change how SERVER_CONFIG syncs and start them with DURABLE=%[2]s", have, want)
	case slices.Contains(c.Options, "DURABLE="+want): // a restart would change nothing
		return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: remove what overrides it from SERVER_FLAGS or the environment, and start them again", have, want)
	}
	return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: run %s DURABLE=%[2]s", have, want, hint.Command("stop up"))
}

// usesSimulatedDisks reports whether synced nodes may keep their logs in memory. A power failure requires
// that, and a round of the random search, which has neither a warm-up nor -min-sync, allows it.
func usesSimulatedDisks(s *script, minSync, warmup time.Duration) bool {
	searchRound := s != nil && minSync == 0 && warmup == 0
	return searchRound || s.allSteps().Has(fault.PowerOff)
}

// measureDisks records how long a sync of size bytes takes under the logs of synced nodes. It refuses
// a cluster whose syncs take less than minSync and so reach no disk, unless raftrig has chosen their folders.
func measureDisks(c *record.Cluster, hosts nodeHosts, size int, minSync time.Duration) error {
	if c.Durable != record.Synced {
		return nil
	}
	disks := hosts.disks(size)
	for i, n := range c.Nodes {
		d, known := disks[n.ID]
		tooFast := d.P50US < float64(minSync.Nanoseconds())/1e3
		if tooFast && n.Err == "" && onTemporaryDisks(c.Options) {
			c.SyncsInMemory = true
			continue
		}
		if !known {
			continue
		}
		c.Nodes[i].Disk = &d
		if tooFast {
			return fmt.Errorf("node %d is not synced: %s takes %.1f us for it (limit %v), which is too fast for a disk: start with DATA_DIR=DIR on a disk, or emulate one with SYNC_LATENCY=1ms (FLAGS='-min-sync 0' if it is one)",
				n.ID, d.Dir, d.P50US, minSync)
		}
	}
	return nil
}

// onTemporaryDisks reports whether the logs are in the folders of a private fleet, which are in
// memory. Only such a fleet has run/.env.
func onTemporaryDisks(serverOptions []string) bool {
	_, err := os.Stat("run/.env")
	return err == nil && !slices.ContainsFunc(serverOptions, func(o string) bool { return strings.HasPrefix(o, "DATA_DIR=") })
}
