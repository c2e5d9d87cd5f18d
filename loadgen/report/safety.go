package report

import (
	"fmt"
	"io"

	"raftrig/internal/load/liveness"
	"raftrig/record"
)

// safety prints the result of the run's safety check, property by property.
func safety(w io.Writer, r *record.Run, withPassed bool) {
	p := r.Proof
	defer fmt.Fprint(w, liveness.Summary(p, withPassed))
	if p.State == "" {
		return
	}
	head := map[string]string{record.Held: "safety check: passed", record.Violated: "VIOLATED", record.Unchecked: "safety check: not checked"}[p.State]
	// Older records have only the overall result, and HISTORY=0 has one reason for all.
	if p.Writes == p.Replicas && p.Writes == p.History && p.Watches.Result == "" {
		fmt.Fprintf(w, "  %s: %s\n", head, p.Text)
		return
	}
	type named struct {
		name string
		record.Property
	}
	properties := []named{{"acknowledged writes present", p.Writes}, {"replicas equal", p.Replicas}, {"history linearizable", p.History}}
	for _, x := range []named{{"watches and revisions correct", p.Watches}, {"leases last their TTL", p.Leases}} {
		if x.Result != "" {
			properties = append(properties, x)
		}
	}
	passed := 0
	for _, x := range properties {
		if x.Result == record.Passed {
			passed++
		}
	}
	if p.State == record.Violated {
		head += ": the safety check failed"
	} else if passed > 0 && passed < len(properties) {
		head = fmt.Sprintf("safety check: %d passed, %d not checked", passed, len(properties)-passed)
	}
	fmt.Fprintf(w, "  %s\n", head)
	for _, x := range properties {
		if withPassed || x.Result != record.Passed {
			fmt.Fprintf(w, "    %s: %s: %s\n", x.name, x.Result, x.Text)
		}
	}
}
