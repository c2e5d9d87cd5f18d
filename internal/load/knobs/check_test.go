package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckLoadRefusesScriptsWithoutEffect(t *testing.T) {
	for script, want := range map[string]string{
		"1s cut 2 from 2":                    "would inject nothing",
		"1s transfer to leader":              "would inject nothing",
		"1s rate 500 for 1s":                 "would inject nothing",
		"1s heal":                            "no fault to heal",
		"1s cut nodes from nodes":            "<nil>",
		"1s transfer to 1":                   "<nil>",
		"1s kill follower,follower,follower": "<nil>", // the cluster may be large enough
	} {
		if err := CheckLoad([]string{"MODE=open", "RATE=500", "FAULTS=" + script}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", script, err, want)
		}
	}
}

func TestNewestRecordMayBeCompressed(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"r.json.gz", "r.json.bak", "r.history.gz"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := newestRecord(dir); filepath.Base(got) != "r.json.gz" {
		t.Errorf("%s, %v", got, err)
	}
}
