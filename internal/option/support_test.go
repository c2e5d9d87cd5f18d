package option

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/catalog"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

func lineOf(text string) Set {
	words := strings.Fields(text)
	return Set{}.For(words[0]).With(words[1:]...)
}

func TestRefusals(t *testing.T) {
	for line, want := range map[string]string{
		"recheck APPLY=0":                     "<nil>",
		"recheck APPLY=50us":                  "APPLY: recheck is about the published figures, which have no cost per write",
		"status APPLY=50us ENDPOINTS=h:1":     "APPLY: an existing cluster",
		"status FAULTS=calm ENDPOINTS=h:1":    "<nil>",
		"client FAULTS=calm ENDPOINTS=h:1":    "FAULTS: faults cannot be injected",
		"choose FAULTS=calm":                  "FAULTS: choose injects its own faults",
		"figures FAULTS=calm":                 "FAULTS: figures injects its own faults",
		"figures FAULTS=calm LONG=1":          "<nil>",
		"compare APPLY=50us RAFT_GROUPS=1,16": "<nil>",
	} {
		if got := fmt.Sprint(lineOf(line).CheckRefusals()); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

// A row that says nothing about the published figures must not pass for one of them.
func TestVariationIsRefusedByDefault(t *testing.T) {
	row := &Option{Name: "NEW", Scope: record.SplitsTables | record.Variation}
	for command, want := range map[string]bool{"predict": true, "recheck": true, "figures": true, "compare": false, "sweep": false} {
		if refusals := row.refusals(); len(refusals) != 1 || (Set{}).For(command).meets(row, refusals[0]) != want {
			t.Errorf("%s: got %+v, want one refusal whose being met is %t", command, refusals, want)
		}
	}
	if got := APPLY.Row().Scope; got&record.Variation == 0 {
		t.Errorf("APPLY has the scope %b, want that of a variation", got)
	}
}

func TestRequirements(t *testing.T) {
	plain := catalog.Capabilities{BuiltIn: true, Frontend: record.Native, NoLearners: true}
	library := catalog.Capabilities{BuiltIn: true, Library: true, Frontend: record.Native, ApplyFrontends: []string{record.Common}, MaxGroups: 64}
	for _, c := range []struct {
		product      catalog.Capabilities
		line         string
		why, ruleOut string
	}{
		{plain, "faults APPLY=0 RAFT_GROUPS=1 NON_VOTERS=0 READ_FROM=Leader", "", ""},
		{plain, "faults APPLY=50us", "it has its own state machine", "APPLY"},
		{library, "faults APPLY=50us", "APPLY requires its common front end", ""},
		{plain, "faults RAFT_GROUPS=16", "it runs one Raft group", "RAFT_GROUPS"},
		{plain, "compare RAFT_GROUPS=1,16", "it runs one Raft group", ""},
		{library, "faults RAFT_GROUPS=64", "", ""},
		{library, "faults RAFT_GROUPS=65", "it runs at most 64", ""},
		{plain, "faults NON_VOTERS=1", "it has no non-voting members", ""},
		{library, "faults READ_FROM=all", "its own protocol reads only from the leader", ""},
		{catalog.Capabilities{FollowerReads: []string{"local"}}, "faults READ_FROM=all", "its followers serve no linearizable reads", ""},
		{catalog.Capabilities{FollowerReads: []string{"local"}}, "faults READ_FROM=all CONSISTENCY=local", "", ""},
	} {
		options := lineOf(c.line)
		if got := options.Unsupported(c.product); !strings.HasPrefix(got, c.why) || (got == "") != (c.why == "") {
			t.Errorf("%s: got %q, want %q", c.line, got, c.why)
		}
		got := ""
		if o := options.RulesOut(c.product); o != nil {
			got = o.Name
		}
		if got != c.ruleOut {
			t.Errorf("%s: the product is ruled out by %q, want %q", c.line, got, c.ruleOut)
		}
	}
}

// Runs that differ in an option which their records lack would be pooled.
func TestEveryKnobIsRecorded(t *testing.T) {
	// These say where results go, or which cluster a run accepts.
	incidental := []Key{OUT, HDR_OUT, Named("METRICS"), FOREIGN, INSPECT, DEGRADED}
	// A plan sets these for each run, or they do not change what is measured.
	unscoped := []Key{MODE, THREADS, WARM_JIT, MEASURE, DRAIN_TIMEOUT, SEED, SLO}
	for o := range rows {
		if o.Group == Load && IsKnob(o.Name) && o.Scope == 0 && !In(o.Name, append(incidental, unscoped...)...) {
			t.Errorf("%s has no scope, want a row in the variations of record/knobs.go", o.Name)
		}
	}
}

// A name such as HOT_KEY would pass for that of a secret. Its value would be masked in CSV files, whose
// rows would then differ from the records of the same runs.
func TestNoKnobPassesForASecret(t *testing.T) {
	for o := range rows {
		if o.Scope == 0 {
			continue
		}
		if got := secret.Setting(strings.ToLower(o.Name), "0.3"); got != "0.3" {
			t.Errorf("%s=0.3 is shown as %s, want a name that no secret has", o.Name, got)
		}
	}
}
