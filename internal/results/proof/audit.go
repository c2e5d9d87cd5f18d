package proof

import (
	"time"

	"raftrig/record"
)

// Audit observes one run, to check a product's own guarantees for watches and leases.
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
	// Guarantee names what was broken, without commas. It becomes part of record.Property.Code.
	Guarantee string
}
