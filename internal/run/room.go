package run

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"raftrig/internal/fault"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/target"
	"raftrig/loadgen"
)

// What a node requires, in multiples of the state.
const (
	// memoryCopies covers the peaks of resident memory, except for what a library keeps per
	// log entry, which matters with small values.
	memoryCopies = 3
	// fileCopies are on disk, or in tmpfs, while one snapshot replaces another.
	fileCopies = 2
)

// checkStateFits refuses a preload whose state does not fit the nodes' hosts, with the spares that the
// steps add. It cannot read the hosts of an existing cluster.
func checkStateFits(ctx context.Context, t *target.Target, dial fleetDialer, steps fault.Script, stateBytes int64) error {
	if t.Endpoints != "" {
		return nil
	}
	spares := t.Roster.Spares()[:steps.Spares()]
	rooms := map[int]cputime.Room{}
	if !t.OnFleet() {
		here := cputime.ReadRoom(t.Product.Name)
		for _, id := range slices.Concat(slices.Collect(maps.Keys(here.Nodes)), spares) {
			rooms[id] = here
		}
	} else if hosts, err := reachNodeHosts(t, dial); err == nil { // a later step reports the error
		rooms = hosts.remoteRooms(ctx)
	}
	return stateFits(rooms, spares, steps.Growth(), stateBytes)
}

// stateFits checks each host, given by the numbers of its nodes. At most growth of the spares
// run in addition to the members. A spare is assumed to store its data as they do.
func stateFits(rooms map[int]cputime.Room, spares []int, growth int, state int64) error {
	const mib = 1 << 20
	resident, files := memoryCopies*state, fileCopies*state
	for _, id := range slices.Sorted(maps.Keys(rooms)) {
		room := rooms[id]
		var sparesHere int64
		for _, spare := range spares {
			if rooms[spare].Boot == room.Boot {
				sparesHere++
			}
		}
		nodes := int64(len(room.Nodes)) + min(sparesHere, int64(growth))
		memory := min(sparesHere, int64(growth)) * resident
		disks, users := map[uint64]int64{}, map[uint64]int{}
		for _, n := range room.Nodes {
			memory += max(0, resident-n.ResidentBytes)
			disks[n.Device] += max(0, files-n.UsedBytes)
			users[n.Device]++
		}
		tmpfs := false
		for _, node := range slices.Sorted(maps.Keys(room.Nodes)) {
			n := room.Nodes[node]
			need := disks[n.Device]
			if users[n.Device] == len(room.Nodes) {
				need += sparesHere * files
			}
			if n.Dir != "" && need > n.FreeBytes {
				return loadgen.Usagef("not enough disk space for node %d: a state of %d MiB with its snapshots requires %d MiB more on the file system of %s, and %d MiB are free: lower KEYS or SIZE (STATE with operations), or use DURABLE=written with a larger DATA_DIR",
					node, state/mib, need/mib, n.Dir, n.FreeBytes/mib)
			}
			if n.Tmpfs {
				memory, tmpfs = memory+max(0, files-n.UsedBytes), true
			}
		}
		what := fmt.Sprintf("%d nodes", nodes)
		if tmpfs {
			memory, what = memory+sparesHere*files, what+" and their files in memory"
		}
		if room.MemoryBytes > 0 && memory > room.MemoryBytes {
			return loadgen.Usagef("not enough memory on the host of node %d: a state of %d MiB requires %d MiB more for %s, and %d MiB are available: lower KEYS or SIZE (STATE with operations)",
				id, state/mib, memory/mib, what, room.MemoryBytes/mib)
		}
	}
	return nil
}
