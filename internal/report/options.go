package report

import (
	"os"
	"slices"

	"raftrig/internal/analysis/zone"
	"raftrig/sweep/ladder"
)

// Options of a report. Only Features is required.
type Options struct {
	Features Features
	// Private keeps the names, addresses and paths of hosts.
	Private bool
	// Limits decide whether a run sustained its rate; only Achieved and Drops are used.
	// A limit that differs from its default overrides that part of a run's verdict.
	Limits zone.Limits
	// Distributions are the records whose latency distributions are shown at first. They
	// are added to the report if necessary.
	Distributions []string
	// Published is a folder of figures, such as the one that raftrig ships. Its runs have a view of
	// their own and are never combined with the others, and its fits make the calculator.
	Published string
	// Reference has the CSV files, or their folders, of sweeps that others have published.
	Reference []string
}

func (o Options) check() error {
	for _, path := range o.Distributions {
		if _, _, err := ladder.ReadRecord(path); err != nil {
			return err
		}
	}
	if _, err := os.ReadDir(o.Published); o.Published != "" && err != nil {
		return &ladder.InputError{File: o.Published, Text: "cannot be read: expected a folder of figures"}
	}
	return nil
}

func (o Options) limits() zone.Limits {
	l := zone.DefaultLimits()
	if o.Limits != (zone.Limits{}) {
		l.Achieved, l.Drops = o.Limits.Achieved, o.Limits.Drops
	}
	return l
}

// chooses reports whether a run is one of the Distributions.
func (o Options) chooses(r *run) bool {
	return r.Rec != nil && slices.ContainsFunc(o.Distributions, func(path string) bool {
		a, errA := os.Stat(path)
		b, errB := os.Stat(r.File)
		return errA == nil && errB == nil && os.SameFile(a, b)
	})
}

// Limits returns the limits of the report if they differ from the defaults, for the page.
func (r *Report) Limits() string {
	l := r.options.limits()
	if l == zone.DefaultLimits() {
		return ""
	}
	return "A rate counts as sustained if at least " + digits(100*l.Achieved, 4) + "% of it is achieved and the rig drops less than " + digits(100*l.Drops, 4) + "%."
}
