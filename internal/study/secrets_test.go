package study

import (
	"strings"
	"testing"
)

func TestLogsRecognizeSecretsWithoutHoldingThem(t *testing.T) {
	plan := func(flags string) []string {
		return []string{"CLUSTER=3", "MINE=sha256:f52fbd32", "SERVER_FLAGS=" + flags}
	}
	plain := plan("-n 1 --pass hunter2")
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	elsewhere := sealed(plain)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	here := sealed(plain)
	if text := strings.Join(here, " "); strings.Contains(text, "hunter2") || strings.Contains(text, "f52fbd32") || here[2] == elsewhere[2] {
		t.Fatalf("a guess can be tested against %s", text)
	}
	const otherFlag = "SERVER_FLAGS is -n 2 --pass REDACTED, not -n 1 --pass REDACTED"
	for i, c := range []struct {
		stored      []string
		flags, want string
		noted       bool
	}{
		{here, "-n 1 --pass hunter2", "", false},
		{here, "-n 1 --pass hunter3", "SERVER_FLAGS has changed", false},
		{here, "-n 2 --pass hunter2", otherFlag, false},
		{plain, "-n 1 --pass hunter2", "", false}, // as older releases stored it
		{plain, "-n 1 --pass hunter3", "SERVER_FLAGS has changed", false},
		{plain, "-n 1", "SERVER_FLAGS is -n 1, not -n 1 --pass REDACTED", false},
		{elsewhere, "-n 1 --pass hunter2", "", true},
		{elsewhere, "-n 2 --pass hunter2", otherFlag, true},
	} {
		var notes strings.Builder
		if got := differences(c.stored, plan(c.flags), &notes); got != c.want || c.noted != (notes.Len() > 0) {
			t.Errorf("case %d: %q, notes %q", i, got, &notes)
		}
	}
}
