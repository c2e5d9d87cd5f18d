package safety

import (
	"fmt"
	"strings"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
)

// EvidenceExtension ends the name of the file, beside a record, that has the evidence of an Audit.
const EvidenceExtension = ".evidence.txt"

// Auditor is a loadgen.System that checks its own guarantees for watches and leases.
type Auditor interface {
	// Audit is called before the lanes are dialed. With probe it adds requests to every node.
	// It returns nil if the workload has nothing to check.
	Audit(c loadgen.Config, probe bool) (Audit, error)
}

// Audit observes one run.
type Audit interface {
	// Start is given the run's first instant.
	Start(origin time.Time)
	// Finish ends the audit, whether or not it has started. It may be called again.
	Finish() (watches, leases Audited)
}

// Audited is what an Audit found about one property.
type Audited struct {
	// Property is the result if there are no Violations.
	record.Property
	Violations []Violation
}

// Violation is a broken guarantee.
type Violation struct {
	// At is when it was observed, since the run began.
	At       time.Duration
	Text     string
	Evidence []string
}

// AddAudit adds the watch and lease properties to p, and returns the evidence of their violations.
// If why is not empty, it excuses those from a time on, as in Excuse.
func AddAudit(p *record.Proof, watches, leases Audited, from time.Duration, why string) (evidence string) {
	add := func(a Audited) record.Property {
		var stand, excused []string
		for _, v := range a.Violations {
			text := fmt.Sprintf("%s, at %.1f s", v.Text, v.At.Seconds())
			if why != "" && v.At >= from {
				excused = append(excused, text)
				continue
			}
			stand = append(stand, text)
			evidence += strings.Join(append([]string{text}, v.Evidence...), "\n  ") + "\n"
		}
		switch {
		case len(stand) > 0:
			return failed(stand...)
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
