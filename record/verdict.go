package record

import "slices"

// Verdict is VALID, or INVALID with every reason.
type Verdict struct {
	Valid   bool     `json:"valid"`
	Reasons []Reason `json:"reasons,omitempty"`
	// Notes are what to know of the figures, valid or not.
	Notes []string `json:"notes,omitempty"`
	// Limits the run was judged by, flag name to value.
	Limits map[string]string `json:"limits"`
}

// Reason is one cause of an INVALID verdict.
type Reason struct {
	// Code names the check: achieved, overload, dropped, errors, lag,
	// back-pressure, little, leader, node, spare-core, gc, interrupted, client, fault,
	// stray, accounting, others, stolen, throttled, away, violated, undecided, unmade, rerouted,
	// backlog, own-backlog.
	Code string `json:"code"`
	// Text is the line printed: the figure, its limit, and what to do.
	Text  string  `json:"text"`
	Value float64 `json:"value"`
	Limit float64 `json:"limit"`
}

// ByLoad says whether a Reason of that code is what too much load does to a system; the
// others speak against the run or its host.
func ByLoad(code string) bool {
	return slices.Contains([]string{"achieved", "overload", "dropped", "errors", "back-pressure", "rerouted"}, code)
}

// Failed reports whether the cluster did not sustain its load, or lost its leader or a node.
func (v Verdict) Failed() bool {
	return v.Has("leader", "node") || slices.ContainsFunc(v.Codes(), ByLoad)
}

// OwnBacklog is the code of a window that drained a queue which the run's own warm-up had built.
// A queue that may be older has the code backlog.
const OwnBacklog = "own-backlog"

// Backlogged reports whether most of the window drained a queue, whatever built it.
func (v Verdict) Backlogged() bool { return v.Has("backlog", OwnBacklog) }

// Missed reports whether the run proves a miss of its SLO.
func (r *Run) Missed() bool { return r.Evidence() == ProvenMiss }

// Codes returns the codes of the reasons in their order, each once.
func (v Verdict) Codes() (codes []string) {
	for _, r := range v.Reasons {
		if !slices.Contains(codes, r.Code) {
			codes = append(codes, r.Code)
		}
	}
	return codes
}

// Has reports whether a reason has one of the codes.
func (v Verdict) Has(codes ...string) bool {
	return slices.ContainsFunc(v.Reasons, func(r Reason) bool { return slices.Contains(codes, r.Code) })
}
