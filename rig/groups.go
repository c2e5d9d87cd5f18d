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
)

// groups is the highest number of Raft groups that the options ask for.
func (c *call) groups() int { return slices.Max(option.GroupCounts(c.options)) }

// GroupDesign returns how the product runs many Raft groups, and whether its library does that
// itself instead of raftrig's adapter.
func (p *Product) GroupDesign(ctx context.Context) (design string, native bool) {
	d, err := p.describe(ctx)
	if err != nil {
		return "", false
	}
	return d.desc.Groups.Design, !d.desc.Groups.ByAdapter
}

// LacksGroups reports whether the product runs only one Raft group.
func (p *Product) LacksGroups(ctx context.Context) bool {
	d, err := p.describe(ctx)
	return err == nil && d.desc.Capabilities.MaxGroups <= 1
}

// supportsGroups refuses a number of groups that the product or the other options rule out.
func (c *call) supportsGroups() error {
	groups, why := c.groups(), ""
	limit := c.desc.Capabilities.MaxGroups
	switch {
	case groups == 1:
		return nil
	case limit <= 1 && c.builtIn():
		why = "it runs one Raft group per node: omit RAFT_GROUPS, or see docs/groups.md for the products that run more"
	case limit <= 1:
		why = "its Makefile does not declare MAX_GROUPS: omit RAFT_GROUPS, or see docs/groups.md"
	case groups > limit:
		why = fmt.Sprintf("it runs at most %d Raft groups per node: lower RAFT_GROUPS", limit)
	case c.wantsNonVoters() || c.options.Int(option.SPARES) != 0 || c.Script(c.options).ChangesMembers():
		why = "with RAFT_GROUPS, every node is a voter of every group: omit SPARES, NON_VOTERS and membership changes"
	default:
		return nil
	}
	return UsageError{Err: UnsupportedError{c.Name, why}}
}

// hostRoom is what a host has for its nodes.
type hostRoom struct {
	nodes              int
	memoryBytes, files int64 // available, and the limit of each process
}

// LacksRoomForGroups says why the nodes' hosts cannot hold the groups and what to do, or returns "".
func (p *Product) LacksRoomForGroups(ctx context.Context) string {
	c, err := p.call(ctx, Streams{})
	if err != nil || c.groups() == 1 {
		return ""
	}
	kib, files := int64(c.desc.Groups.MemoryKiB), int64(c.desc.Groups.OpenFiles)
	for _, room := range c.hostRooms() {
		if why := room.lacks(int64(c.groups()), kib<<10, files); why != "" {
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
func (c *call) hostRooms() map[string]hostRoom {
	nodes, _ := c.processes()
	if slices.ContainsFunc(nodes, started) { // they have taken their share
		return nil
	}
	rooms := map[string]hostRoom{}
	if !c.overSSH() {
		var limit unix.Rlimit
		_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) // 0 is not checked
		rooms[""] = hostRoom{cmp.Or(len(nodes), inventory.Default().Size()), cputime.ReadRoom(c.Name).MemoryBytes, int64(limit.Max)}
		return rooms
	}
	var out bytes.Buffer
	_ = c.hosts().of("").exec(c.ctx, Streams{Stdout: &out}, "sh", "-c", roomScript)
	for _, m := range roomRE.FindAllStringSubmatch(out.String(), -1) {
		kib, _ := strconv.ParseInt(m[2], 10, 64)
		files, _ := strconv.ParseInt(m[3], 10, 64)
		rooms[m[1]] = hostRoom{rooms[m[1]].nodes + 1, kib << 10, files}
	}
	return rooms
}
