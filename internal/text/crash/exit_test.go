package crash

import (
	"strings"
	"testing"
)

func TestOnlyTheEndOfALogCounts(t *testing.T) {
	const (
		info   = "2026-01-01T10:00:00.000Z [INFO]  raft: entering follower state\n"
		taken  = "2026-01-01T10:00:00.000Z [ERROR] dial: address already in use\n"
		full   = "2026-01-01T10:00:00.000Z [ERROR] write: no space left on device\n"
		panics = "panic: gap\n"
	)
	trace, later := strings.Repeat("main.f()\n\tm.go:1\n", 500), strings.Repeat(info, 200)
	for name, c := range map[string]struct {
		log               string
		crashed, shortage bool
	}{
		"long trace":           {later + panics + trace, true, false},
		"survived FATAL":       {"FATAL: role is unknown\n" + strings.Repeat("served\n", 20), false, false},
		"survived panic":       {"thread 'a' panicked at a.rs:1:2:\n" + later, false, false},
		"shutdown after FATAL": {"FATAL: gap\n" + strings.Repeat(info, 20), true, false},
		"disabled":             {"java.lang.OutOfMemoryError\n" + later, false, true},
		"quoted FATAL":         {"10:00:00 WARN peer replied FATAL\n", false, false},
		"killed when ready":    {"hashiraft-server: node 1 of 3 ready on 127.0.0.11:8400\n", false, false},
		"info after farewell":  {"etcdraft-server: the log has a gap\n" + info, true, false},
		"earlier port":         {taken + panics + trace, true, false},
		"port":                 {"panic: listen: address already in use\n" + trace, true, true},
		"port as root cause":   {"Exception in thread \"main\" a.B\n\tat a\nCaused by: Address already in use\n", true, true},
		"port without a crash": {taken, false, true},
		"full disk":            {full + info + panics + trace, true, true},
		"disk was full once":   {full + later + panics, true, false},
		"logged setting":       {"[main] INFO RaftServerConfigKeys - raft.server.close-threshold = 60s\n" + panics, true, false},
	} {
		log := strings.Split(strings.TrimSpace(c.log), "\n")
		if tail := Tail(log, 30); len(tail) > 30 || !c.crashed && Shortage(tail) != Shortage(log) {
			t.Errorf("%s: the tail is %q", name, tail)
		}
		if line, why := Evidence(log), Shortage(log); (line != "") != c.crashed || (why != "") != c.shortage {
			t.Errorf("%s: evidence %q, shortage %q", name, line, why)
		}
	}
}

func TestSignature(t *testing.T) {
	for _, line := range []string{
		"panic: tocommit(71) is out of range [lastIndex(8)], /tmp/x/wal",
		`{"level":"panic","ts":"2026-01-01T10:00:00Z","logger":"raft","msg":"tocommit(9) is out of range [lastIndex(3)]","stack`,
	} {
		if got := Signature(line); got != "tocommit-is-out-of-range-lastindex" {
			t.Errorf("%s: %s", line, got)
		}
	}
}
