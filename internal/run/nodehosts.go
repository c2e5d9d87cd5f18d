package run

import (
	"context"
	"encoding/json"
	"maps"
	"strconv"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/target"
	"raftrig/record"
)

// fleetDialer connects to the fleet process that has started this client. All calls return the same
// connection, or the same error.
type fleetDialer func() (*fault.Fleet, error)

// nodeHosts reads the hosts on which the nodes run: this one, or those of a fleet.
type nodeHosts struct {
	product string
	fleet   *fault.Fleet // nil if the nodes are not on a fleet
}

// reachNodeHosts connects to the fleet if the nodes are on its hosts.
func reachNodeHosts(t *target.Target, dial fleetDialer) (nodeHosts, error) {
	hosts := nodeHosts{product: t.Product.Name}
	if !t.OnFleet() {
		return hosts, nil
	}
	var err error
	hosts.fleet, err = dial()
	return hosts, err
}

func (h nodeHosts) remote() bool { return h.fleet != nil }

// remoteCounters returns the counters of each node's host on a fleet, by node.
func (h nodeHosts) remoteCounters(ctx context.Context) map[int]cputime.Counters {
	return decodeAnswers[cputime.Counters](h.fleet.Ask(ctx, "counters", h.product, "0"))
}

// remoteRooms returns the free memory and disk space of each node's host on a fleet, by node.
func (h nodeHosts) remoteRooms(ctx context.Context) map[int]cputime.Room {
	return decodeAnswers[cputime.Room](h.fleet.Ask(ctx, "room", h.product))
}

// disks measures the disk under each node's log with syncs of size bytes.
func (h nodeHosts) disks(size int) map[int]record.Disk {
	if !h.remote() {
		return cputime.Disks(h.product, size)
	}
	// Given a size, the fleet's request for counters measures the disks instead.
	answers := h.fleet.Ask(context.Background(), "counters", h.product, strconv.Itoa(size))
	disks := map[int]record.Disk{}
	for _, ofHost := range decodeAnswers[map[int]record.Disk](answers) {
		maps.Copy(disks, ofHost)
	}
	return disks
}

// logRoomReader returns a function that reads the free space under each node's log.
func (h nodeHosts) logRoomReader(ctx context.Context) func() map[int]cputime.NodeRoom {
	if h.remote() {
		return func() map[int]cputime.NodeRoom {
			nodes := map[int]cputime.NodeRoom{}
			for _, room := range h.remoteRooms(ctx) {
				maps.Copy(nodes, room.Nodes)
			}
			return nodes
		}
	}
	nodes := cputime.ReadRoom(h.product).Nodes // too slow to repeat during the load
	return func() map[int]cputime.NodeRoom {
		for id, n := range nodes {
			var fsys unix.Statfs_t
			if unix.Statfs(n.Dir, &fsys) == nil {
				n.FreeBytes = int64(fsys.Bavail) * fsys.Bsize
				nodes[id] = n
			}
		}
		return nodes
	}
}

// decodeAnswers decodes the JSON that each node's host has printed, and omits what is malformed.
func decodeAnswers[T any](texts map[int]string) map[int]T {
	all := map[int]T{}
	for node, text := range texts {
		var answer T
		if json.Unmarshal([]byte(text), &answer) == nil {
			all[node] = answer
		}
	}
	return all
}
