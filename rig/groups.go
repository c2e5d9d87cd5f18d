package rig

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/cputime"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/text/plural"
	"raftrig/rig/internal/describe"
)

// mostGroups is the highest number of Raft groups that the options ask for.
func mostGroups(options option.Set) int { return slices.Max(option.GroupCounts(options)) }

// GroupDesign returns how the product runs many Raft groups, and whether its library does that
// itself instead of raftrig's adapter.
func (p *Product) GroupDesign(ctx context.Context) (design string, native bool) {
	d, err := p.describe(ctx)
	if err != nil {
		return "", false
	}
	return d.desc.Groups.Design, !d.desc.Groups.ByAdapter
}

// hostRoom is what a host has for its nodes.
type hostRoom struct {
	nodes              int
	memoryBytes, files int64 // available, and the limit of each process
}

// LacksRoomForGroups says why the nodes' hosts cannot hold the groups and what to do, or returns "".
func (p *Product) LacksRoomForGroups(ctx context.Context) string {
	a, err := p.assemble(ctx, "")
	if err != nil {
		return ""
	}
	return lacksRoomForGroups(ctx, a.described.desc.Groups, a.described.options, a.hosts())
}

func lacksRoomForGroups(ctx context.Context, cost describe.Groups, options option.Set, h hosts) string {
	groups := mostGroups(options.For(""))
	if groups == 1 {
		return ""
	}
	for _, room := range hostRooms(ctx, h, overSSH(options)) {
		if why := room.lacks(int64(groups), int64(cost.MemoryKiB)<<10, int64(cost.OpenFiles)); why != "" {
			return why
		}
	}
	return ""
}

// lacks is for groups that each take so many bytes and open files on every node.
func (r hostRoom) lacks(groups, bytes, files int64) string {
	const otherFiles = 256
	switch perGroup := bytes * int64(r.nodes); {
	case r.memoryBytes > 0 && groups*perGroup > r.memoryBytes:
		return fmt.Sprintf("RAFT_GROUPS=%d requires %d MiB for %s, and their host has %d MiB available: use at most %d groups",
			groups, groups*perGroup>>20, plural.Count(r.nodes, "node"), r.memoryBytes>>20, r.memoryBytes/perGroup)
	case files > 0 && r.files > 0 && groups*files+otherFiles > r.files:
		return fmt.Sprintf("RAFT_GROUPS=%d requires %d open files per node, and the limit is %d: raise it (ulimit -Hn), or use at most %d groups",
			groups, groups*files+otherFiles, r.files, max(1, (r.files-otherFiles)/files))
	}
	return ""
}

// roomScript prints a host's identity, available KiB and limit of open files. The fleet's own
// program may not be there yet.
const roomScript = `echo room "$(cat /proc/sys/kernel/random/boot_id)" "$(sed -n 's/^MemAvailable: *\([0-9]*\).*/\1/p' /proc/meminfo)" "$(ulimit -Hn)"`

var roomRE = regexp.MustCompile(`room (\S+) (\d+) (\d+)`)

// hostRooms omits hosts that do not answer, which the start reports, and is empty if nodes run already.
func hostRooms(ctx context.Context, h hosts, remote bool) map[string]hostRoom {
	nodes, _ := h.processes(ctx)
	if slices.ContainsFunc(nodes, started) { // they have taken their share
		return nil
	}
	rooms := map[string]hostRoom{}
	if !remote {
		var limit unix.Rlimit
		_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) // 0 is not checked
		rooms[""] = hostRoom{cmp.Or(len(nodes), inventory.Default().Size()), cputime.ReadRoom(h.product).MemoryBytes, int64(limit.Max)}
		return rooms
	}
	var out bytes.Buffer
	_ = h.of("").exec(ctx, Streams{Stdout: &out}, "sh", "-c", roomScript)
	for _, m := range roomRE.FindAllStringSubmatch(out.String(), -1) {
		kib, _ := strconv.ParseInt(m[2], 10, 64)
		files, _ := strconv.ParseInt(m[3], 10, 64)
		rooms[m[1]] = hostRoom{rooms[m[1]].nodes + 1, kib << 10, files}
	}
	return rooms
}
