package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/fault"
	live "raftrig/internal/load/liveness"
	"raftrig/record"
)

// The names of the properties in FAIL_ON.
var (
	safety     = []string{"writes", "replicas", "history", "watches", "leases"}
	liveness   = []string{"serves", "keeps-leader", "recovers"}
	properties = slices.Concat(safety, liveness)
)

// ParseProperties reads a list of properties. An empty list selects all.
func ParseProperties(text string) ([]string, error) {
	return parseList(text, properties, "all", map[string][]string{"all": properties, "safety": safety, "liveness": liveness})
}

// verdicts returns what a run says of each property.
func verdicts(run *record.Run) map[string]record.Property {
	p := run.Proof
	all := map[string]record.Property{"writes": p.Writes, "replicas": p.Replicas, "history": p.History, "watches": p.Watches, "leases": p.Leases}
	// No violation may be lost because the record does not name its property.
	if p.State == record.Violated && !slices.ContainsFunc(safety, func(name string) bool { return all[name].Result == record.Failed }) {
		all["writes"] = record.Property{Result: record.Failed, Text: p.Text}
	}
	if !corrupted(run) { // a node is right to stop when it finds a damaged file
		all["serves"], all["keeps-leader"], all["recovers"] = p.Serves, p.KeepsLeader, p.Recovers
	}
	return all
}

func corrupted(run *record.Run) bool { return injected(run, fault.Corrupt) }

func injected(run *record.Run, kind fault.Kind) bool {
	return slices.ContainsFunc(run.Faults, func(f record.Fault) bool {
		return strings.HasPrefix(f.Name(), string(kind)+" ") && !strings.HasPrefix(f.Err, "not made")
	})
}

// failed returns those of the named properties that a run violates. The run may be nil.
func failed(run *record.Run, names []string) []string {
	if run == nil {
		return nil
	}
	all := verdicts(run)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return all[name].Result != record.Failed })
}

// Violation returns an error if a run violates one of the named properties.
func Violation(run *record.Run, names []string) error {
	if names = failed(run, names); len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %s", title(names[0]), verdicts(run)[names[0]].Text)
}

func title(property string) string {
	if slices.Contains(liveness, property) {
		return "liveness violation (" + property + ")"
	}
	return "safety violation (" + property + ")"
}

// Clean reports whether a run was checked to its end, and violates nothing.
func Clean(run *record.Run) bool {
	why, _ := doubt(run)
	return unchecked(run)+why == "" && len(failed(run, properties)) == 0
}

// doubt describes a node that exited, stayed out of service or ended behind the others, or else a
// long outage, if the liveness check could blame neither the product nor a fault that permits it.
// stuck reports that a node never returned. The run may be nil.
func doubt(run *record.Run) (text string, stuck bool) {
	if run == nil || run.Proof.Recovers.Result == record.Failed || corrupted(run) || injected(run, fault.FillDisk) {
		return "", false
	}
	var texts []string
	absent := func(f record.Fault) bool { return len(f.Ended)+len(f.Restarted)+len(f.Unrecovered) > 0 }
	if run.Proof.Recovers.Result == record.NotChecked && (len(run.Exits) > 0 || slices.ContainsFunc(run.Faults, absent)) {
		texts, stuck = append(texts, run.Proof.Recovers.Text), run.Unrecovered() != nil
	}
	for _, n := range run.Cluster.All() {
		if n.Behind != "" { // it may have recovered from the last fault, and stopped later
			texts, stuck = append(texts, n.Behind), true
		}
	}
	return cmp.Or(strings.Join(texts, "; "), live.ExcusedOutage(run.Proof)), stuck
}

// unchecked returns why a run without a violation is no pass, or "".
func unchecked(run *record.Run) string {
	switch {
	case run.Rig.Fault != "":
		return run.Rig.Fault
	case run.Rig.Interrupted:
		return "the run was interrupted"
	case run.Proof.State != record.Held && run.Proof.State != record.Violated:
		return "no safety check: " + run.Proof.Text
	case run.AckedTotal == 0 && run.Proof.Operations == 0:
		return "no request was acknowledged"
	}
	return ""
}
