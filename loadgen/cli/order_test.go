package cli

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// The order in which a run uses the cluster, the emulator and its files decides what it measures.
// rig-traced prints each such event, and what the client holds whenever that changes.
//
// Events that begin with ~ happen beside the main sequence. "+event" says that the event may
// occur from there on, and "-event" that it has occurred and no longer may.
const (
	prepared = `check the flags
		holds: lock
		open; status; transfer to 1; status; status; reserve; log bytes
		holds: lock, partial record
		+~poll; archive writes; audit;`
	// The emulator is read first at both ends of the window, and once more after the drain.
	measured = `dial; audit starts; +~observe; emulator; status; emulator; status; emulator; -~observe;`
	checked  = `audit finishes; status; inspect node 1;`
	written  = `holds: lock, partial record, record
		summary; audit finishes
		holds: lock, record
		close
		holds: record
		exit`
)

var orders = map[string]struct {
	args []string
	want string
}{
	"plain":       {nil, prepared + measured + "-~poll;" + checked + written},
	"interrupted": {[]string{"-measure", "1h", "-interrupt"}, prepared + measured + "-~poll;" + checked + written},
	"faulted": {[]string{"-faults", "100ms transfer to 3"}, prepared +
		"dial; pin to 1; dial; pin to 2; dial; pin to 3; +~transfer to 3;" + measured + "-~transfer to 3; -~poll;" + checked + "status;" + written},
	"existing": {strings.Fields("-endpoints 127.0.0.11:1 -others -foreign -preload -keys 10"), `
		discover; check the flags; discover; open; form; close
		holds: lock
		open; status; reserve; purge; dial; status; status; reserve
		holds: lock, partial record
		+~poll; archive writes; audit;` + measured + "-~poll; status; audit finishes;" + written},
}

func TestOrderOfARun(t *testing.T) {
	for name, c := range orders {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := strings.Fields("-mode open -rate 200 -warmup 1s -measure 1s -pace park -idle kernel")
			cmd := exec.Command("rig-traced", append(args, c.args...)...)
			cmd.Dir = t.TempDir()
			var stderr strings.Builder
			cmd.Env, cmd.Stderr = append(cmd.Environ(), "TMPDIR="+cmd.Dir), &stderr
			out, err := cmd.Output()
			if err == nil {
				err = matchOrder(events(string(out)), events(c.want))
			}
			if err != nil {
				t.Errorf("%v\n%s\n%s", err, out, &stderr)
			}
		})
	}
}

func events(text string) (all []string) {
	for event := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == ';' }) {
		if event = strings.TrimSpace(event); event != "" {
			all = append(all, event)
		}
	}
	return all
}

func matchOrder(got, want []string) error {
	seen := map[string]bool{} // has an entry for each event that may occur now
	for _, line := range want {
		if event, ok := strings.CutPrefix(line, "+"); ok {
			seen[event] = false
			continue
		}
		for ; len(got) > 0 && got[0][0] == '~'; got = got[1:] {
			if _, allowed := seen[got[0]]; !allowed {
				return fmt.Errorf("unexpected %q before %q", got[0], line)
			}
			seen[got[0]] = true
		}
		if event, ok := strings.CutPrefix(line, "-"); ok {
			if !seen[event] {
				return fmt.Errorf("%q never occurred", event)
			}
			delete(seen, event)
		} else if len(got) == 0 || got[0] != line {
			return fmt.Errorf("got %q, want %q, with %d events left", got[:min(1, len(got))], line, len(got))
		} else {
			got = got[1:]
		}
	}
	if len(got) > 0 {
		return fmt.Errorf("unexpected %q at the end", got)
	}
	return nil
}
