package cli

import (
	"flag"
	"strings"

	"raftrig/internal/system/cores"
	"raftrig/loadgen"
)

// maxDefaultLanes is enough for every product: more lanes only shrink the batches.
const maxDefaultLanes = 4

// defaultLanes sets the lanes from the physical cores if -lanes is not given and the
// client has a fleet host to itself. The choice does not depend on the rate, so
// that all runs of a sweep have the same.
func (c *command) defaultLanes(k *knobs, addrs string) {
	set := map[string]bool{}
	c.flags.Visit(func(f *flag.Flag) { set[f.Name] = true })
	hosts, err := c.hostList() // the caller reports an error
	if set["lanes"] || c.machines == "" || err != nil || c.serversHere(hosts) > 0 {
		return
	}
	most := k.Threads // of all clients together
	if strings.EqualFold(k.mode, "open") {
		most = loadgen.MaxLanes
		if set["max-inflight"] {
			most = k.MaxInflight / max(1, k.Burst)
		}
	}
	if set["conns"] {
		most = min(most, k.Conns)
	}
	k.Lanes = lanesFor(cores.Available(), most/len(strings.Split(addrs, ",")))
}

// lanesFor leaves half of the cores to the kernel and the client's other threads.
func lanesFor(physical, most int) int { return max(1, min(physical/2, maxDefaultLanes, most)) }
