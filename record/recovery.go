package record

import (
	"errors"
	"fmt"
	"strings"
)

// NodeFailure is a node that was not back in service after a fault was undone.
type NodeFailure struct {
	Node   int    `json:"node"`
	Reason string `json:"reason"`
	// Log is the end of the node's log, if it could be read.
	Log []string `json:"log,omitempty"`
}

// Describe the failure after fault f in one line.
func (n NodeFailure) Describe(f Fault) string {
	if m := f.Membership; m != nil && m.Failure != "" {
		return fmt.Sprintf("%q did not complete: %s", f.Name(), n.Reason)
	}
	return fmt.Sprintf("node %d did not return to service after %q: %s", n.Node, f.Name(), n.Reason)
}

// Unrecovered returns an error that names each node that did not return to service after
// a fault, or nil.
func (r *Run) Unrecovered() error {
	var all []string
	for _, f := range r.Faults {
		for _, n := range f.Unrecovered {
			all = append(all, n.Describe(f))
		}
	}
	if all == nil {
		return nil
	}
	return errors.New(strings.Join(all, "; "))
}
