// Package rules derives openraft's settings and limits from the options and the round trip.
package rules

import (
	"fmt"
	"strings"
	"time"

	"raftrig/internal/derive"
	"raftrig/internal/option"
)

// heartbeatMS is an option of ../builtin.mk.
var heartbeatMS = option.NumberKey{TextKey: option.Named("HEARTBEAT")}

const (
	tunedMaxPayload = 16384
	stockMaxPayload = 300
	stockHeartbeat  = 50 * time.Millisecond
)

// Derive implements derive.Rules.
func Derive(c derive.Cluster) derive.Settings {
	s := derive.Settings{Unsupported: tooDistant(c), WindowWrites: tunedMaxPayload, WindowSettings: "max_payload_entries (--max-payload)"}
	if c.Stock {
		s.WindowWrites = stockMaxPayload
	}
	if c.Accepts("--shared") {
		s.ServerFlags = []string{"--shared", "{shared}"}
	}
	return s
}

// tooDistant says why no append can succeed, or returns "". An append times out after one heartbeat interval.
func tooDistant(c derive.Cluster) string {
	takes, limit := c.RTT+c.Sync, heartbeat(c)
	if limit == 0 || takes < limit {
		return ""
	}
	return fmt.Sprintf("an append takes %.6g ms and times out after heartbeat_interval, %.6g ms; "+
		"raise HEARTBEAT, and ELECTION_TIMEOUT to at least 6 times that", 1000*takes.Seconds(), 1000*limit.Seconds())
}

// heartbeat returns the interval that ../server/src/cli.rs chooses, or 0 if SERVER_FLAGS changes it.
func heartbeat(c derive.Cluster) time.Duration {
	flags := c.Options.Text(option.SERVER_FLAGS)
	election := c.Options.Duration(option.ELECTION_TIMEOUT, 2*time.Second)
	switch {
	case strings.Contains(flags, "--heartbeat") || strings.Contains(flags, "--election-timeout"):
		return 0
	case c.Options.Has(heartbeatMS):
		return time.Duration(c.Options.Int(heartbeatMS)) * time.Millisecond
	case c.Stock:
		return min(stockHeartbeat, election/6)
	}
	return election / 10
}
