package recordcmd

import (
	"errors"
	"strings"

	"raftrig/fault"
	"raftrig/record"
)

// oldUnmet begins fault.ErrUnmet in release 5c05397.
const oldUnmet = "nothing met the fault"

// markSkipped marks the steps that the default script may skip. Records from before
// record.Fault.Skipped have only their errors.
func markSkipped(run *record.Run) {
	if script, err := fault.Parse(run.Script, fault.AnyNode); err != nil || !script.IsDefault() {
		return
	}
	for i, f := range run.Faults {
		has := func(text string) bool { return strings.Contains(f.Err, text) }
		kind, _, _ := strings.Cut(f.Name(), " ")
		if has("there is no follower left") ||
			fault.Kind(kind) == fault.Transfer && has(errors.ErrUnsupported.Error()) ||
			fault.Kind(kind) == fault.FillDisk && (has(fault.ErrUnmet.Error()) || has(oldUnmet)) {
			run.Faults[i].Skipped = true
		}
	}
}
