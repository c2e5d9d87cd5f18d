package record

import "slices"

// JIT describes the just-in-time compilers of a run's servers.
type JIT struct {
	// WarmupS is how long the client loaded the servers before the run's first instant, waiting
	// for compilation to settle. It is 0 if the client did not wait.
	WarmupS float64 `json:"warmup_s,omitempty"`
	// Continued means that the client did not wait, because the cluster's previous run had the
	// same load and was warm.
	Continued bool `json:"continued,omitempty"`
	// BusyShare is the share of the measured window in which the busiest node was compiling.
	BusyShare float64 `json:"busy_share"`
	// Relapsed means that the run is cold only because compilation resumed in the measured window.
	Relapsed bool `json:"relapsed,omitempty"`
	// Cold is why the figures are not those of warm servers, and empty if they are.
	Cold string `json:"cold,omitempty"`
}

// Cold returns why the run does not show its servers at full speed, or "" if it does or they
// have no JIT compiler. A JVM whose compilation was not observed counts as cold.
func (r *Run) Cold() string {
	switch {
	case r.JIT != nil:
		return r.JIT.Cold
	case slices.ContainsFunc(r.Cluster.Nodes, func(n Node) bool { return n.Build["java"] != "" }):
		return "the record does not show that JIT compilation had settled"
	}
	return ""
}
