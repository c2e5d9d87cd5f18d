package safety

import (
	"fmt"
	"strings"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/record"
)

// EvidenceExtension ends the name of the file, beside a record, that has the evidence of an Audit.
const EvidenceExtension = ".evidence.txt"

// AddAudit adds the watch and lease properties to p, and returns the evidence of their violations.
// If why is not empty, it excuses those from a time on, as in Excuse.
func AddAudit(p *record.Proof, watches, leases proof.Audited, from time.Duration, why string) (evidence string) {
	add := func(a proof.Audited) record.Property {
		var stand, excused, guarantees []string
		for _, v := range a.Violations {
			text := fmt.Sprintf("%s, at %.1f s", v.Text, v.At.Seconds())
			if why != "" && v.At >= from {
				excused = append(excused, text)
				continue
			}
			stand, guarantees = append(stand, text), append(guarantees, v.Guarantee)
			evidence += strings.Join(append([]string{text}, v.Evidence...), "\n  ") + "\n"
		}
		switch {
		case len(stand) > 0:
			p := failed(stand...)
			p.Code = strings.Join(guarantees, ",")
			return p
		case len(excused) > 0:
			return notChecked(why + ": " + strings.Join(excused, "; "))
		}
		return a.Property
	}
	p.Watches = add(watches)
	p.Leases = add(leases)
	proof.Conclude(p)
	return evidence
}
