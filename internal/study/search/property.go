package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/fault"
	live "raftrig/internal/fault/liveness"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	safe "raftrig/internal/run/safety"
	"raftrig/internal/study"
	"raftrig/internal/workload"
	"raftrig/record"
)

// The names of the properties in FAIL_ON.
var (
	ofData     = []string{proof.Writes, proof.Replicas, proof.History, proof.Watches, proof.Leases}
	safety     = slices.Concat(ofData, []string{proof.Members})
	liveness   = []string{proof.Serves, proof.KeepsLeader, proof.Recovers}
	properties = slices.Concat(safety, liveness)
)

// guarantees are the parts of a property that FAIL_ON can name.
var guarantees = results.Map(workload.WatchGuarantees, func(code string) string { return proof.Watches + ":" + hyphenated(code) })

// ParseProperties reads a list of properties and guarantees. An empty list selects all.
func ParseProperties(text string) ([]string, error) {
	return parseList(text, slices.Concat(properties, guarantees), "all", map[string][]string{"all": properties, "safety": safety, "liveness": liveness})
}

// PropertiesOf replaces the guarantees in such a list by their property.
func PropertiesOf(names []string) []string {
	var whole []string
	for _, name := range names {
		property, _, _ := strings.Cut(name, ":")
		whole = append(whole, property)
	}
	return among(properties, whole)
}

// NamesSafety reports whether such a list has a safety property.
func NamesSafety(names []string) bool { return len(among(safety, PropertiesOf(names))) > 0 }

// verdicts returns what a run says of each property.
func verdicts(run *record.Run) proof.Checks {
	if corrupted(run) { // a node is right to stop when it finds a damaged file
		return proof.Safety(run)
	}
	return slices.Concat(proof.Safety(run), proof.Liveness(run))
}

func corrupted(run *record.Run) bool { return injected(run, fault.Corrupt) }

// damaged reports whether a fault permits a node to stop.
func damaged(run *record.Run) bool { return corrupted(run) || injected(run, fault.FillDisk) }

func injected(run *record.Run, kind fault.Kind) bool {
	return slices.ContainsFunc(run.Faults, func(f record.Fault) bool {
		return fault.Kind(f.Kind()) == kind && f.Status() != record.FaultNotInjected
	})
}

// Violation returns an error if a run violates one of the named properties or guarantees.
func Violation(run *record.Run, names []string) error {
	for _, s := range symptoms(run) {
		if s.in(names) {
			return fmt.Errorf("%s: %s", s.title(), s.Text)
		}
	}
	return nil
}

// Undecided returns an error if runs without a violation do not show that the named properties
// hold: a run lacks a result that a pass requires, or no run has checked one of them.
func Undecided(runs []*record.Run, names []string) error {
	var checked []string
	names = PropertiesOf(names)
	for _, run := range runs {
		if lacking := required(run, names).Among(names).With(check.NotChecked); len(lacking) > 0 {
			return study.Unproven(fmt.Sprintf("FAIL_ON is undecided: a run did not check %s: %s", join(lacking.Keys()), lacking.Reason()))
		}
		checked = append(checked, verdicts(run).With(check.Passed).Keys()...)
	}
	if never := neverChecked(names, checked); never != nil {
		return study.Unproven("FAIL_ON is undecided: no run checked " + join(never))
	}
	return nil
}

// neverChecked returns the properties of failOn that a pass still lacks. A whole group includes
// some that few runs have, so one checked property is enough unless they are named singly.
func neverChecked(failOn, checked []string) (never []string) {
	if len(among(failOn, checked)) == 0 {
		return failOn
	}
	for _, group := range [][]string{safety, liveness} {
		if named := among(group, failOn); len(named) < len(group) {
			never = append(never, slices.DeleteFunc(named, func(name string) bool { return slices.Contains(checked, name) })...)
		}
	}
	return never
}

// Clean reports whether a run was checked to its end, and violates nothing.
func Clean(run *record.Run) bool {
	why, _ := doubt(run)
	return unchecked(run, properties)+why == "" && len(symptoms(run)) == 0
}

// SuspectedLoss describes writes that a node lacked, if the safety check could not tell a loss from
// a lag. Otherwise it returns "". The run may be nil.
func SuspectedLoss(run *record.Run) string {
	if run == nil || proof.LostWrites(run) {
		return ""
	}
	if _, excused := safe.Forgotten(run); excused {
		return ""
	}
	for _, p := range proof.Safety(run) {
		if p.Code == proof.Suspected && (p.Key == proof.Writes || !damaged(run)) { // a damaged node may stay behind
			return p.Text
		}
	}
	return ""
}

// TookEffect reports whether a step did what its script asked for.
func TookEffect(f record.Fault) bool {
	return (f.Err == "" || f.Doubtful()) && (f.Membership == nil || f.Membership.Failure == "")
}

// doubt describes a node that exited, stayed out of service or ended behind the others, or else a
// long outage, if the liveness check could blame neither the product nor a fault that permits it.
// stuck reports that a node never returned. The run may be nil.
func doubt(run *record.Run) (text string, stuck bool) {
	if run == nil || run.Proof.Recovers.Result == record.Failed || damaged(run) {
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

// required returns the properties without which a round is no pass. These are the safety properties
// in failOn, or else at least the writes or the history, and recovers if failOn has it. The other
// liveness checks must have run, but only some scripts give them something to judge. What the product
// offers no way to check is not required.
func required(run *record.Run, failOn []string) proof.Checks {
	checks := proof.Safety(run).Observable()
	if named := checks.Among(failOn); len(named) > 0 || checks.Corroborated() {
		checks = named
	}
	for _, key := range among(liveness, failOn) {
		if p := proof.Liveness(run).Get(key); !damaged(run) && (key == proof.Recovers || p.Missing) {
			checks = append(checks, p)
		}
	}
	return checks
}

// unchecked returns what a run lacks for a pass, apart from its violations, or "".
func unchecked(run *record.Run, failOn []string) string {
	switch lacking := required(run, failOn).With(check.NotChecked); {
	case run.Rig.Fault != "":
		return run.Rig.Fault
	case run.Rig.Interrupted:
		return "the run was interrupted"
	case len(lacking) > 0:
		return join(lacking.Keys()) + ": " + lacking.Reason()
	case run.AckedTotal == 0 && run.Proof.Operations == 0:
		return "no request was acknowledged"
	}
	return ""
}
