package faultcost

import (
	"fmt"
	"slices"
)

// Answer is the result in one sentence: the longest outage, and what the checks found.
func (d *Product) Answer() string {
	switch {
	case d.Violated != nil:
		return fmt.Sprintf("%s had a safety violation in %d of %d runs.", d.Product, len(d.Violated), d.Runs)
	case d.Unrecovered != nil:
		return fmt.Sprintf("A node of %s did not return to service in %d of %d runs.", d.Product, len(d.Unrecovered), d.Runs)
	}
	var worst Cost
	for _, c := range d.Faults {
		if len(c.OutageS) > 0 && (worst.OutageS == nil || slices.Max(c.OutageS) > slices.Max(worst.OutageS)) {
			worst = c
		}
	}
	text := "No fault of " + d.Product + " was measured"
	if worst.OutageS != nil {
		text = fmt.Sprintf("The longest outage of %s was %s s, after \"%s\"", d.Product, worst.worst(), worst.Fault)
	}
	if d.LivenessFailures != nil {
		text += "; liveness violation"
	}
	return fmt.Sprintf("%s; safety check: %s.", text, d.safetySummary())
}
