package bench

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/testkit/short"
)

// untimed are the commands without a row, by the reason. TestDocumentedCommands of raftrigcmd
// validates the command lines of the others.
var untimed = map[string]string{
	"other hosts or an existing cluster": "plan deploy extend env destroy node-rtt partition heal push pull cleanup",
	"part of up or restart":              "start stop",
	"the compilers' time":                "build",
	"choose, in a checkout":              "figures",
}

func TestEveryCommandHasRows(t *testing.T) {
	var words []string
	for _, commands := range untimed {
		words = append(words, strings.Fields(commands)...)
	}
	for _, row := range rows() {
		words = append(words, strings.Fields(strings.Join(row.Commands(), " "))...)
		if same, _ := Select(row.names()[:1]); len(same) != len(sizes) {
			t.Errorf("the feature of %s has %d rows", row.Name, len(same))
		}
	}
	for _, command := range slices.Concat(option.RootCommands, option.ProductCommands) {
		if !slices.Contains(words, command.Name) {
			t.Errorf("no row runs %s", command.Name)
		}
	}
}

func TestSelect(t *testing.T) {
	got, err := Select([]string{"status", "keys/large"})
	var names []string
	for _, row := range got {
		names = append(names, row.Name)
	}
	if want := []string{"keys/large", "status/small", "status/large"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("%q, want %q: %v", names, want, err)
	}
	if _, err := Select([]string{"kyes"}); err == nil || !strings.Contains(err.Error(), "did you mean keys?") {
		t.Errorf("a typo: %v", err)
	}
}

// The sides take turns to go first, and a failure keeps the earlier rounds.
func TestRounds(t *testing.T) {
	var order string
	side := func(name string, samples ...sample) probe {
		return probe{name: name, unit: rate, take: func(context.Context, *workspace) (s sample, err error) {
			if order += name; len(samples) == 0 {
				return s, errors.New("no leader")
			}
			s, samples = samples[0], samples[1:]
			return s, nil
		}}
	}
	row := Row{Name: "reads/small", subject: side("a", sample{value: 100}, sample{value: 200, invalid: true}), baseline: side("b", sample{value: 400}, sample{value: 400})}
	table := Table{row.measure(t.Context(), &workspace{dir: t.TempDir()}, 4)}
	text := strings.Join(strings.Fields(table.Document().Text(0)), " ")
	for _, want := range []string{"reads/small 150 req/s 400 req/s 3.00 (2.00-4.00) b", "reads/small: no leader", "1 of 2 rounds had an INVALID run"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in %s", want, text)
		}
	}
	if line := table[0].String(); line != "FAILED: no leader" {
		t.Errorf("its line of progress is %q", line)
	}
	if err := table.failures(); order != "abbaa" || err == nil || !strings.Contains(err.Error(), "ONLY=reads/small") {
		t.Errorf("order %s: %v", order, err)
	}
}

// One row of each kind of probe.
func TestRealRows(t *testing.T) {
	short.Skip(t, "installs raftrig")
	checkout, _ := filepath.Abs("../../..")
	selected, err := Select(strings.Fields("make/small rig.Run/small values/small stored/small keys/small submit/small records/small"))
	if err != nil {
		t.Fatal(err)
	}
	table, err := Run(t.Context(), Programs{Checkout: checkout}, selected, 1, io.Discard)
	if err != nil {
		t.Fatalf("%v\n%s", err, table.Document().Text(0))
	}
	for _, r := range table {
		if r.Subject[0] <= 0 || r.Baseline[0] <= 0 {
			t.Errorf("%+v", r)
		}
	}
}
