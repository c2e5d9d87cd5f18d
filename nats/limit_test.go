package nats

import "testing"

func TestStreamsDiscardOnlyForLackOfRoom(t *testing.T) {
	for _, c := range []map[string]any{config([]string{tag}, 3), streams(1024).config(1, []string{tag, "memory"}, 3)} {
		if limit := c["max_bytes"]; limit != nil {
			t.Errorf("%s is created with a limit of %v", c["name"], limit)
		}
	}
	const gib = 1 << 30
	for _, c := range []struct {
		name                              string
		memory, file, resident, available float64 // in GiB, of a host with 32 of memory and 100 of disk
		tag                               string
		short                             bool
	}{
		{"room for more", 2, 0, 4, 20, tag, false},
		{"a server's own host", 8, 0, 17, 30, tag, true},
		{"a shared host", 3, 0, 6, 14, tag, true},
		{"a small stream on a busy host", 0.5, 0, 1, 2, tag, false},
		{"room on the disk", 0, 10, 1, 28, tag, false},
		{"a shared disk", 0, 17, 1, 28, tag, true},
		{"stock", 8, 0, 17, 2, tagStock, false},
	} {
		u := serverRoom{Tags: []string{c.tag}, Resident: c.resident * gib}
		u.JetStream.Config.Memory, u.JetStream.Config.File = 24*gib, 75*gib
		u.JetStream.Stats.Memory, u.JetStream.Stats.File = c.memory*gib, c.file*gib
		if u.isShort(3, func() float64 { return c.available * gib }) != c.short {
			t.Errorf("%s: short is not %t", c.name, c.short)
		}
	}
}
