package knobs

import (
	"strings"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/record"
)

// DefaultLanesFor sets the lanes of a client that has a host with so many physical cores to
// itself, unless -lanes is given. The choice does not depend on the rate, so that all runs of a
// sweep have the same. It must precede ShareAmong.
func (k *Knobs) DefaultLanesFor(cores, clients int) {
	set := k.given()
	if set["lanes"] {
		return
	}
	limit := k.Threads // for all clients together
	if strings.EqualFold(k.mode, record.OpenLoop) {
		limit = loadgen.MaxLanes
		if set["max-inflight"] {
			limit = k.MaxInflight / max(1, k.Burst)
		}
	}
	if set["conns"] {
		limit = min(limit, k.Conns)
	}
	k.Lanes = DefaultLanes(cores, limit/clients)
}

// ShareAmong makes Lanes the total of so many clients, which each have what -lanes gives. It must
// precede Resolve.
func (k *Knobs) ShareAmong(clients int) error {
	if clients < 2 {
		return nil
	}
	if k.Lanes > loadgen.MaxLanes/clients {
		return about.Option("LANES", loadgen.Usagef("LANES=%d: %d clients have %d at most each", k.Lanes, clients, loadgen.MaxLanes/clients))
	}
	k.Clients, k.Lanes = clients, k.Lanes*clients
	return nil
}

// maxDefaultLanes is enough for every product: more lanes only shrink the batches.
const maxDefaultLanes = 4

// DefaultLanes returns the lanes, up to limit, of a client that has a host with so many physical
// cores to itself. It leaves half of them to the kernel and the client's other threads.
func DefaultLanes(physical, limit int) int { return max(1, min(physical/2, maxDefaultLanes, limit)) }
