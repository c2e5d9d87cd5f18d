package rig

import (
	"strings"
	"testing"
)

func TestHostLacksRoomForGroups(t *testing.T) {
	room := hostRoom{nodes: 3, memoryBytes: 3 << 30, files: 4096}
	for _, c := range []struct {
		room                 hostRoom
		groups, bytes, files int64
		want                 string
	}{
		{room, 1024, 1 << 20, 3, ""},
		{room, 1025, 1 << 20, 0, "requires 3075 MiB for 3 nodes, and their host has 3072 MiB available: use at most 1024 groups"},
		{room, 1024, 0, 4, "requires 4352 open files per node, and the limit is 4096: raise it (ulimit -Hn), or use at most 960 groups"},
		{hostRoom{nodes: 3}, 4096, 1 << 20, 4, ""},
	} {
		if got := c.room.lacks(c.groups, c.bytes, c.files); !strings.HasSuffix(got, c.want) || got != "" && c.want == "" {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
