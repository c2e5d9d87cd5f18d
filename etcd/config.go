package etcd

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// describeConfig describes a node by the entries of its SERVER_CONFIG. One that cannot be read stays unknown.
func describeConfig(n *loadgen.NodeStatus, version string, given map[string]string) {
	entries := maps.Clone(defaults)
	entries["pre-vote"], entries["wal-dir"] = strconv.FormatBool(!strings.HasPrefix(version, "3.4.")), given["data-dir"]
	maps.Copy(entries, given)
	n.Settings = map[string]string{record.Profile: record.Custom}
	if timeout := milliseconds(entries[record.ElectionTimeout]); timeout > 0 {
		n.Settings[record.ElectionTimeout] = timeout.String()
	}
	if on, err := strconv.ParseBool(entries["pre-vote"]); err == nil {
		n.Settings["pre-vote"] = strconv.FormatBool(on)
	}
	if unsynced, err := strconv.ParseBool(entries["unsafe-no-fsync"]); err == nil && entries["wal-dir"] != "" {
		patch, err := strconv.Atoi(strings.TrimPrefix(version, "3.4."))
		alwaysSyncs := err == nil && patch < 10
		describeLog(n, strings.HasPrefix(entries["wal-dir"], "{memory}"), unsynced && !alwaysSyncs)
	}
}

// milliseconds reads a number as etcd's flags do, so 0x7d0 and 03720 are 2 s. It returns 0 for other text.
func milliseconds(text string) time.Duration {
	ms, _ := strconv.ParseUint(text, 0, 32)
	return time.Duration(ms) * time.Millisecond
}

func describeLog(n *loadgen.NodeStatus, inMemory, unsynced bool) {
	switch {
	case inMemory:
		n.Durable, n.Log = record.Memory, "in memory (tmpfs)"
	case unsynced:
		n.Durable, n.Log = record.Written, "on disk, not synced"
	default:
		n.Durable, n.Log = record.Synced, "on disk, synced"
	}
}
