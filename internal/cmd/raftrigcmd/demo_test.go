package raftrigcmd

import (
	"strings"
	"testing"
)

// A line that only looks like the summary's must not name the record.
func TestDemoTakesTheRecordFromProgress(t *testing.T) {
	const notes = "hashiraft-client: waiting\nrecord:  other.json\n{not JSON\n"
	for eachSecond, want := range map[bool]string{true: "second 0\n" + notes, false: notes} {
		var shown strings.Builder
		progress := clientProgress{stderr: &shown, eachSecond: eachSecond}
		for _, line := range []string{`{"line":"second 0","second":{}}`, `{"line":"waiting"}`, `{"record":"results/a b.json"}`, "record:  other.json", "{not JSON"} {
			progress.line(line)
		}
		if progress.record != "results/a b.json" {
			t.Errorf("got the record %q, want results/a b.json", progress.record)
		}
		if shown.String() != want {
			t.Errorf("eachSecond=%t: got %q, want %q", eachSecond, &shown, want)
		}
	}
}
