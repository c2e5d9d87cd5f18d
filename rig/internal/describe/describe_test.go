package describe

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/system/exit"
)

// parsed returns the description of fields that are given as name=word.
func parsed(fields ...string) *Description {
	output := "\x00"
	for _, field := range fields {
		output += strings.Replace(field, "=", "\x00", 1) + "\x00"
	}
	return Parse(output, "/tmp/alias", "/my runs")
}

func TestValuesHaveTheirTypes(t *testing.T) {
	d := parsed("max-groups=4096", "declared-timeout=500ms", "declared-pre-vote=0", "faults-rate=2k", "cold=6s ", "shm-mib=256", "shm-mib=128/node", "shm-mib=2/node")
	if d.Invalid != nil {
		t.Fatal(d.Invalid)
	}
	for name, c := range map[string]struct{ got, want any }{
		"MAX_GROUPS":              {d.Capabilities.MaxGroups, 4096},
		"SERVER_ELECTION_TIMEOUT": {d.Server.ElectionTimeout, 500 * time.Millisecond},
		"PRE_VOTE":                {*d.Server.PreVote, false},
		"FAULTS_RATE":             {d.FaultsRate.Value, int64(2000)},
		"COLD":                    {d.Server.Cold.Value, 6 * time.Second},
		"SHM_MIB for three nodes": {d.Server.SharedMemory.MiB(3), 646},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

func TestFlagIsAnyTextButFalse(t *testing.T) {
	for text, want := range map[string]bool{"": false, " ": false, "0": false, "no ": false, "1": true, "it has no API": true} {
		if got := parsed("fixed-members=" + text).Capabilities.FixedMembers; got != want {
			t.Errorf("FIXED_MEMBERS=%q: got %t, want %t", text, got, want)
		}
	}
}

// The rest of the description must remain, or the cluster could not be stopped.
func TestBadValueIsOneLineThatNamesItsVariable(t *testing.T) {
	for field, want := range map[string]string{
		"max-groups=many":       "MAX_GROUPS=many: expected",
		"group-kib=-1":          "GROUP_KIB=-1: expected",
		"shm-mib=1/host":        "SHM_MIB=1/host: expected",
		"declared-timeout=1000": "SERVER_ELECTION_TIMEOUT=1000: expected",
		"declared-pre-vote=-p":  "PRE_VOTE=-p: expected",
		"faults-rate=0":         "FAULTS_RATE=0: expected",
		"cold=long":             "COLD=long: expected",
	} {
		d := parsed("product=mine", field)
		if !errors.As(d.Invalid, new(exit.UsageError)) || !strings.HasPrefix(d.Invalid.Error(), want) || strings.Contains(d.Invalid.Error(), "\n") {
			t.Errorf("%s: got %v, want one line that begins with %q", field, d.Invalid, want)
		}
		if d.Product != "mine" {
			t.Errorf("%s: got product %q, want mine", field, d.Product)
		}
	}
}

// A misspelled field would be empty for every product, without any error.
func TestEveryPrintedFieldIsRead(t *testing.T) {
	names := func(glob, pattern string) (found []string) {
		files, _ := filepath.Glob(glob)
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
				found = append(found, string(m[1]))
			}
		}
		return found
	}
	// These are printed by macros, which compute or quote their names.
	printed := []string{"server", "shell-command", "config-data", "config-replaces", "config-folders", "config-entries"}
	printed = append(printed, names("../../../mk/*.mk", `call rig-(?:field|line),([a-z-]+),`)...)
	read := names("parse.go", `(?:r\.(?:text|list|flag)\(|read\(r, )"([a-z-]+)"`)
	for _, name := range printed {
		if !slices.Contains(read, name) {
			t.Errorf("make prints the field %s, which Parse does not read", name)
		}
	}
	for _, name := range read {
		if !slices.Contains(printed, name) {
			t.Errorf("Parse reads the field %s, which make does not print", name)
		}
	}
}
