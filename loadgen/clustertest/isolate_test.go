package clustertest

import "testing"

func TestChildPassesOnlyIfTheTestRan(t *testing.T) {
	for _, tc := range []struct {
		out, skip string
		fails     bool
	}{
		{out: "--- PASS: T (1s)\n    --- PASS: T/log (1s)\nPASS\n"},
		{out: "    a.go:1: hello\n    a.go:2: no disk\n--- PASS: T (1s)\n    --- SKIP: T/log (1s)\nPASS\n", skip: "no disk"},
		{out: "--- SKIP: T (1s)\nPASS\n", skip: "the child process skipped the test"},
		{out: "--- PASS: T (1s)\ntesting: warning: no tests to run\nPASS\n", fails: true},
	} {
		if skip, err := childResult("T/log", tc.out); skip != tc.skip || (err != nil) != tc.fails {
			t.Errorf("skip %q, error %v for:\n%s", skip, err, tc.out)
		}
	}
}
