package cputime

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/host/proc"
)

// Network counts the traffic of a host's EC2 network interfaces (ENA).
type Network struct {
	Packets int64 `json:"packets"`
	// Throttled packets were queued or dropped because the instance exceeded its
	// allowance of bandwidth, packet rate or tracked connections.
	Throttled     int64 `json:"throttled"`
	ReceivedBytes int64 `json:"received_bytes"`
	SentBytes     int64 `json:"sent_bytes"`
	// BaselineBitsPerS is as in record.HostShare.
	BaselineBitsPerS float64 `json:"baseline_bits_per_s"`
}

// readNetwork returns zero on a host without ENA interfaces. The packets are counted only with ethtool.
func readNetwork(sysfs string) (n Network) {
	devices, _ := filepath.Glob(filepath.Join(sysfs, "class/net/*"))
	for _, dir := range devices {
		if driver, _ := os.Readlink(filepath.Join(dir, "device/driver")); filepath.Base(driver) != "ena" {
			continue
		}
		count := func(name string) int64 {
			text, _ := os.ReadFile(filepath.Join(dir, "statistics", name))
			value, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
			return value
		}
		n.ReceivedBytes += count("rx_bytes")
		n.SentBytes += count("tx_bytes")
		n.BaselineBitsPerS = readBaseline(sysfs)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		stats, err := exec.CommandContext(ctx, proc.Tool("ethtool"), "-S", filepath.Base(dir)).Output()
		cancel()
		if err != nil {
			continue
		}
		for line := range strings.Lines(string(stats)) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
			// The link-local allowance covers DNS and NTP, not the run's traffic.
			if strings.HasSuffix(name, "_allowance_exceeded") && !strings.HasPrefix(name, "linklocal") {
				packets, _ := strconv.ParseInt(value, 10, 64)
				n.Throttled += packets
			}
		}
		n.Packets += count("rx_packets") + count("tx_packets")
	}
	return n
}

// throttledSince is the share of packets that were throttled since an earlier reading.
func (n Network) throttledSince(before Network) float64 {
	if before.Packets == 0 || n.Packets <= before.Packets {
		return 0
	}
	return min(1, float64(max(0, n.Throttled-before.Throttled))/float64(n.Packets-before.Packets))
}

// bitsSince is the traffic in the busier direction since an earlier reading. Each direction has its own baseline.
func (n Network) bitsSince(before Network) float64 {
	if before == (Network{}) {
		return 0
	}
	return 8 * float64(max(0, n.ReceivedBytes-before.ReceivedBytes, n.SentBytes-before.SentBytes))
}
