package sweepcmd

import (
	"flag"
	"fmt"
	"runtime/debug"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/sweep/ladder"
)

// ladders of the arguments, and the format that is asked for.
func ladders(e env, f *flag.FlagSet, args []string, l *zone.Limits) ([]ladder.Ladder, string, error) {
	files, format, err := formatted(f, args)
	if err != nil {
		return nil, "", err
	}
	if err := l.Validate(); err != nil {
		return nil, "", exit.Usagef("%w", err)
	}
	if len(files) == 0 {
		return nil, "", exit.Usagef("no input: expected CSV files or run records")
	}
	collectOften()
	all, err := ladder.Read(files)
	for _, one := range all {
		if one.Warning != "" {
			fmt.Fprintf(e.stderr, "warning: %s: %s\n", one.Name, one.Warning)
		}
	}
	return all, format, err
}

// formatted are the arguments, and the format that is asked for.
func formatted(f *flag.FlagSet, args []string) (files []string, format string, err error) {
	asked := f.String("format", "text", "text, csv, json or md")
	if files, err = parse(f, args); err != nil {
		return nil, "", err
	}
	if format, err = typed.Choice(*asked, "text", "csv", "json", "md"); err != nil {
		err = exit.Usagef("-format %q: %v", *asked, err)
	}
	return files, format, err
}

// collectOften is for commands whose heap is mostly the rows that they have read. By
// default the garbage collector would let it grow to twice their size.
func collectOften() { debug.SetGCPercent(15) }

// explainedZone adds what changed at a zone's edge.
type explainedZone struct {
	zone.Zone
	Change *explain.Knee `json:"change"`
}

// diagnosed reports whether records say more than the zone does.
func (z explainedZone) diagnosed() bool { return z.Change != nil && z.Change.Cause != nil }

func zoneVerb(e env, f *flag.FlagSet, args []string) error {
	limits := throughputFlags(f)
	f.Float64Var(&limits.Ratio, "ratio", limits.Ratio, "highest p99/p50 in the comfort zone")
	all, format, err := ladders(e, f, args, limits)
	if err != nil {
		return err
	}
	zones, explained := []zone.Zone{}, []explainedZone{}
	for _, l := range all {
		z, err := zone.Of(l, *limits)
		if err != nil {
			return err
		}
		good, bad, why := z.Sides()
		zones, explained = append(zones, z), append(explained, explainedZone{z, explain.KneeOf(good, bad, why, explain.Stored)})
	}
	var d render.Document
	if len(zones) > 1 {
		d = append(d, zone.Table(zones))
	}
	for _, z := range explained {
		d = append(d, z.Document()...)
		if z.diagnosed() {
			d = append(d, render.Notes(z.Change.Lines(false)))
		}
	}
	return render.Write(e.stdout, format, render.Composed{Value: explained, Text: d, Rows: zone.CSVTable(zones).Print()})
}

// throughputFlags defines the limits within which a rate is sustained.
func throughputFlags(f *flag.FlagSet) *zone.Limits {
	l := zone.DefaultLimits()
	f.Float64Var(&l.Achieved, "achieved", l.Achieved, "`fraction` of the offered rate that must be achieved")
	f.Float64Var(&l.Drops, "drops", l.Drops, "a rate fails if the rig drops this `fraction` of the offered requests")
	return &l
}
