package record

import (
	"fmt"
	"slices"
)

// Evidence is what one run shows about its SLO. Every command judges a run by it.
type Evidence int

const (
	// NoEvidence is a run with too few requests, or a closed loop that stalled.
	NoEvidence Evidence = iota
	// ProvenMet is a VALID run that met its SLO.
	ProvenMet
	// UnprovenMet is a run that sustained its load within the bounds, but is INVALID.
	UnprovenMet
	// UnprovenMiss is a run beyond a bound for which the rig or its host may be to blame, or an
	// overloaded run whose backlog had not reached a bound yet.
	UnprovenMiss
	// ProvenMiss is a run that missed its SLO, and is INVALID for at most the effects of its load.
	ProvenMiss
)

// EvidenceOf judges a run by the Word and the Confounder of its Objective, and by the codes of its
// verdict's reasons. A row of a CSV file has these too.
func EvidenceOf(word string, confounder Confounder, codes []string) Evidence {
	overloaded := slices.ContainsFunc(codes, ByLoad)
	disturbed := slices.ContainsFunc(codes, func(code string) bool { return !EffectOfLoad(code, overloaded) })
	switch {
	case word == WordMissed && !disturbed:
		return ProvenMiss
	case word == WordMissed, confounder != "", word == WordMet && overloaded:
		return UnprovenMiss
	case word != WordMet:
		return NoEvidence
	case len(codes) > 0:
		return UnprovenMet
	}
	return ProvenMet
}

// EffectOfLoad reports whether a Reason with that code is the system's own response to its load.
// On an undisturbed host that includes a lost leader or node, a backlog that this load built, and in an
// overload the client's delays.
func EffectOfLoad(code string, overloaded bool) bool {
	return ByLoad(code) || code == "leader" || code == "node" || code == OwnBacklog || overloaded && slices.Contains([]string{"lag", "away", "gc", "spare-core"}, code)
}

// Evidence is NoEvidence without an SLO.
func (r *Run) Evidence() Evidence {
	o := r.Objective()
	if o == nil {
		return NoEvidence
	}
	e := EvidenceOf(o.Word(), o.Confounder, r.Verdict.Codes())
	if e == ProvenMet && !r.Verdict.Valid {
		return UnprovenMet
	}
	return e
}

// Repeats is the result of an SLO over all runs of one load.
type Repeats struct {
	// Result is a Word.
	Result string `json:"result"`
	Runs   int    `json:"runs"`
	// Met counts ProvenMet and UnprovenMet, Missed counts ProvenMiss, and Unproven counts UnprovenMiss.
	Met      int `json:"met"`
	Missed   int `json:"missed"`
	Unproven int `json:"unproven"`
}

// JudgeRepeats follows the median, which is the figure that commands print for repeats. The SLO is
// met if most runs met it, including a VALID one, and missed if as many runs missed it as met it.
func JudgeRepeats(runs []Evidence) Repeats {
	count := map[Evidence]int{}
	for _, e := range runs {
		count[e]++
	}
	r := Repeats{Result: NotDecided, Runs: len(runs), Met: count[ProvenMet] + count[UnprovenMet], Missed: count[ProvenMiss], Unproven: count[UnprovenMiss]}
	switch {
	case r.Missed > 0 && r.Missed >= r.Met:
		r.Result = WordMissed
	case r.MostMet() && count[ProvenMet] > 0:
		r.Result = WordMet
	}
	return r
}

// MostMet reports whether the median run was within the bounds.
func (r Repeats) MostMet() bool { return 2*r.Met > r.Runs }

// String has the result and its counts.
func (r Repeats) String() string {
	text := fmt.Sprintf("%s (%d of %d runs missed it, %d met it", r.Result, r.Missed, r.Runs, r.Met)
	if r.Unproven > 0 {
		text += fmt.Sprintf(", %d failed without proving a miss", r.Unproven)
	}
	if rest := r.Runs - r.Met - r.Missed - r.Unproven; rest > 0 {
		text += fmt.Sprintf(", %d could not decide it", rest)
	}
	if r.Result == NotDecided && r.MostMet() {
		text += ", but none of those is VALID"
	}
	return text + ")"
}
