package test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
)

func TestHelpFitsOneScreen(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for _, line := range []string{"bin/raftrig", "bin/raftrig --help", "make", "make help"} {
		screen := r.onTerminalOf(80, strings.Fields(line))
		// The command line and the next prompt take two of the 24 lines.
		if strings.Count(screen, "\n") > 22 || regexp.MustCompile(`.{81,}`).MatchString(screen) {
			t.Errorf("%s does not fit:\n%s", line, screen)
		}
		if !regexp.MustCompile(`(?s)client.*compare.*choose.*\bab .*faults.*diagnose.*report.*deploy.*help all`).MatchString(screen) {
			t.Errorf("%s lacks a command:\n%s", line, screen)
		}
	}
	piped := r.raftrig(0, "", "help")
	for _, c := range slices.Concat(option.RootCommands, option.ProductCommands) {
		if !strings.Contains(piped, "\n  "+c.Name+" ") {
			t.Errorf("the piped help lacks %s", c.Name)
		}
	}
	for _, line := range []string{"bin/raftrig help all", "make help all"} {
		if screen := r.onTerminalOf(80, strings.Fields(line)); screen != piped {
			t.Errorf("%s is not the complete help:\n%s", line, screen)
		}
	}
	r.raftrig(0, "^all\t\n^agree\t", "completion", "--", "help", "a")
	r.raftrig(2, "all is not a command", "all")
	r.make(false, "No rule to make target", "all")
}

// The words of a raftrig command line, given to make, are refused before any goal runs.
func TestProductAsMakeGoal(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, product := range map[string]string{
		"etcd": "etcd", "hashiraft up client": "hashiraft", "example up": "example", "version nats": "nats", "help braft etcd": "braft",
	} {
		out := r.make(false, product+" is a product, not a target: use make -C "+product+" COMMAND", strings.Fields(line)...)
		if strings.Count(out, "\n") != 1 {
			t.Errorf("make %s printed more than one line:\n%s", line, out)
		}
	}
	r.make(true, "^raftrig etcd|^  start ", "etcd.help")
}
