package aeron

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/system/tcpinfo"
	"raftrig/loadgen/clustertest"
)

// A partition on loopback selects datagrams by their source, which is 127.0.0.1 for an unbound socket.
func checkSendsFromOwnAddress(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	table, err := os.ReadFile("/proc/net/udp")
	if err != nil {
		t.Fatal(err)
	}
	for i, host := range c.Hosts {
		process, err := c.Local.Status(i + 1)
		if err != nil {
			t.Fatal(err)
		}
		own := netip.MustParseAddr(host).As4()
		want, inodes, senders := fmt.Sprintf("%08X:", binary.NativeEndian.Uint32(own[:])), tcpinfo.Sockets(process.PID), 0
		for line := range strings.Lines(string(table)) {
			fields := strings.Fields(line)
			local, remote := fields[1], fields[2]
			if inode, _ := strconv.ParseUint(fields[9], 10, 32); !inodes[uint32(inode)] {
				continue
			}
			if !strings.HasPrefix(local, want) {
				t.Errorf("node %d has a socket at %s, want %s", i+1, local, want)
			}
			if !strings.HasSuffix(remote, ":0000") {
				senders++
			}
		}
		if senders < len(c.Hosts)-1 {
			t.Errorf("node %d has %d sockets that send to one address, want one per peer", i+1, senders)
		}
	}
}
