package option

import (
	"slices"

	"raftrig/internal/emulation/conditions"
)

// emulating commands can run under conditions. power has disks of its own, and figures publishes
// results of loopback.
var emulating = slices.DeleteFunc(slices.Concat(starting, loading), func(c string) bool {
	return slices.Contains(on("power", "figures", "calibrate", "driver"), c)
})

// Conditions describe a network and a disk that are emulated for one command line.
var Conditions = &Group{Title: "Conditions", PerCall: true, Options: []Option{
	{Name: "CONDITIONS", Type: choice(conditions.PresetNames()...), Commands: with(emulating, "predict", "recheck"),
		Help: "emulated network and disk; a preset of RTT and SYNC_LATENCY, which those options override"},
	{Name: "RTT", Type: Text, Commands: with(emulating, "predict", "env"),
		Help: "emulated round-trip time between nodes; a list such as 2ms,60ms,60ms has one per pair. With env it is the round trip between the zones of TOPOLOGY=netns"},
	{Name: "SYNC_LATENCY", Type: Text, Commands: with(emulating, "predict"), Help: "emulated time of a sync, or a list with one per node; it implies DURABLE=synced"},
	{Name: "DISK", Type: Text, Commands: emulating,
		Help: "emulated disk with a queue: gp3, gp2, nvme, or limits such as 500iops,20MiB/s,1ms,p99=5ms,stall=1s/30s; it implies DURABLE=synced"},
	{Name: "JITTER", Type: Text, Commands: emulating, Help: "largest random deviation of a round trip, up or down, such as 2ms"},
	{Name: "LOSS", Type: Text, Commands: emulating, Help: "share of packets that is lost in each direction, such as 0.1%"},
	{Name: "BANDWIDTH", Type: Text, Commands: emulating, Help: "bandwidth limit in each direction between two nodes, such as 100Mbit"},
	{Name: "CLIENT_AT", Type: Text, Default: "leader", Commands: with(emulating, "predict"), Help: "node at whose site the client is placed; it then has that node's round trips to the others"},
	{Name: "EMULATE", Type: Boolean, Commands: emulating, Help: "emulate the conditions on this host, although .env describes a real fleet"},
}}
