package comparison

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/study"
)

// quickMode is the flag -quick. It selects other defaults, and files of the plan's own.
type quickMode struct {
	on    bool
	flags *flag.FlagSet
	// defaults are pairs of a flag and its value.
	defaults []string
}

func defineQuick(f *flag.FlagSet, defaults ...string) *quickMode {
	q := &quickMode{flags: f, defaults: defaults}
	usage := "answer sooner, and say what was left out"
	if defaults != nil {
		usage += "; the defaults become"
	}
	for pair := range slices.Chunk(defaults, 2) {
		usage += " -" + strings.Join(pair, " ")
	}
	f.BoolVar(&q.on, "quick", false, usage)
	return q
}

// apply renames a quick plan, and sets the flags that the user has not.
func (q *quickMode) apply(c *command) {
	if !q.on {
		return
	}
	if c.name != "" {
		c.name += option.QuickSuffix
	}
	given := map[string]bool{}
	q.flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	for pair := range slices.Chunk(q.defaults, 2) {
		if given[pair[0]] {
			continue
		}
		if err := q.flags.Set(pair[0], pair[1]); err != nil {
			panic(err)
		}
	}
}

// shorten sets the windows of a quick plan's only subject, unless the user has. Servers that
// start slowly keep their warm-up, because a WARMUP would turn off the wait for their compilers.
func (q *quickMode) shorten(c *command, s *study.Subject, warmup, measure time.Duration) {
	if !q.on || c.Check && c.Estimate == nil {
		return
	}
	if cold, err := s.Cold(c.ctx); !study.Options(s).Has(option.WARMUP) && (err != nil || cold <= time.Second) { // a Makefile need not declare COLD
		c.eng.Knobs = append(c.eng.Knobs, "WARMUP="+warmup.String())
	}
	if !study.Options(s).Has(option.MEASURE) {
		c.eng.Knobs = append(c.eng.Knobs, "MEASURE="+measure.String())
	}
	s.Knobs = c.eng.Knobs
}

// shorterWindow says what a subject's runs leave out of the default window, or returns "".
func shorterWindow(s *study.Subject, run string) string {
	window := study.Options(s).Duration(option.MEASURE, study.ClientWindow)
	if window >= study.ClientWindow {
		return ""
	}
	return fmt.Sprintf("%v of each %s's %v, and so rare stalls such as snapshots", study.ClientWindow-window, run, study.ClientWindow)
}

// isQuick reports whether a comparison's flags select its quick mode.
func isQuick(f *flag.FlagSet) bool { return f.Lookup("quick").Value.String() == "true" }
