package nats

import (
	"math"
	"net/netip"
	"path/filepath"
	"testing"

	"raftrig/loadgen"
)

func TestStreamsFitTheirServers(t *testing.T) {
	const mib = 1 << 20
	here := t.TempDir()
	elsewhere := filepath.Join(here, "absent")
	for _, c := range []struct {
		name, dir string
		network   byte
		inMemory  bool
		reported  [3]float64 // in MiB
		want      float64
	}{
		{"disks of 1.5 GiB", elsewhere, 10, false, [3]float64{1152, 1152, 1152}, 768},
		{"one small disk", elsewhere, 10, false, [3]float64{1152, 384, 1152}, 256},
		{"a shared disk", here, 10, false, [3]float64{54000, 54000, 54000}, 12000},
		{"hosts of 16 GiB", elsewhere, 10, true, [3]float64{12288, 12288, 12288}, 4096},
		{"namespaces on a host of 24 GiB", here, 10, true, [3]float64{18432, 18432, 18432}, 2048},
		{"loopback", elsewhere, 127, true, [3]float64{18432, 18432, 18432}, 2048},
		{"a late node", here, 127, true, [3]float64{18432, 18432, 0}, 2048},
		{"no report", here, 127, true, [3]float64{}, math.Inf(1)},
	} {
		addrs, servers, members := make([]netip.AddrPort, 4), make([]server, 4), make([]loadgen.NodeStatus, 3) // with a spare
		for i, reported := range c.reported {
			addrs[i], members[i].Node = netip.AddrPortFrom(netip.AddrFrom4([4]byte{c.network, 0, 0, byte(i + 1)}), defaultPort), i+1
			servers[i].JetStream.Config = capacity{Memory: reported * mib, File: reported * mib, Dir: c.dir}
		}
		if got := math.Round(serversRoom(addrs, servers, members, c.inMemory) / mib); got != c.want {
			t.Errorf("%s: %v MiB, want %v", c.name, got, c.want)
		}
	}
}

func TestActiveStreamsBorrowWithinTheRoom(t *testing.T) {
	const room = 2 << 30
	for _, all := range []streams{1, 2, 4, 7, 1024, maxGroups} {
		share := all.share(room)
		for _, active := range []int{0, 1, 2, 8, 256, 257} {
			var total int64
			for group := range int(all) {
				total += all.limitUnder(active, group, share)
			}
			if total > room || total < room*7/10 || all.limitUnder(active, int(all)-1, share) != share {
				t.Errorf("%d streams with %d active hold %d bytes", all, active, total)
			}
		}
		if limit := all.limitUnder(1, 0, share); limit < room/spareParts {
			t.Errorf("the only active stream of %d holds %d bytes", all, limit)
		}
	}
}

func TestLimitOfAStream(t *testing.T) {
	if c := withLimit(config([]string{tag, "memory"}, 3), 1600); c["max_bytes"] != int64(1600) || c["max_msgs"] != int64(10) {
		t.Errorf("in memory: %v", c)
	}
	if c := withLimit(config([]string{tag}, 3), 1600); c["max_bytes"] != int64(1600) || c["max_msgs"] != nil {
		t.Errorf("on disk: %v", c)
	}
	if limit, err := new(system).limitOfEach(t.Context(), 1, 0, []server{{Tags: []string{tag, tagStock}}}, nil); limit != 0 || err != nil {
		t.Errorf("stock: %d, %v", limit, err)
	}
}
