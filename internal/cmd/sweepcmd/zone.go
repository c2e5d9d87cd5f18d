package sweepcmd

import (
	"flag"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"raftrig/internal/typed"
	"raftrig/record"
	"raftrig/sweep/ladder"
	"raftrig/sweep/zone"
)

// limitFlags are the limits of the comfort zone.
func limitFlags(f *flag.FlagSet) *zone.Limits {
	l := throughputFlags(f)
	f.Float64Var(&l.Ratio, "ratio", l.Ratio, "highest p99/p50 in the comfort zone")
	return l
}

// throughputFlags are the limits within which a rate is sustained.
func throughputFlags(f *flag.FlagSet) *zone.Limits {
	l := zone.DefaultLimits()
	f.Float64Var(&l.Achieved, "achieved", l.Achieved, "`fraction` of the offered rate that must be achieved")
	f.Float64Var(&l.Drops, "drops", l.Drops, "a rate fails if the rig drops this `fraction` of the offered requests")
	return &l
}

// ladders of the arguments, and the format that is asked for.
func ladders(f *flag.FlagSet, args []string, l *zone.Limits) ([]ladder.Ladder, string, error) {
	files, format, err := formatted(f, args)
	if err != nil {
		return nil, "", err
	}
	all, err := readLadders(files, l)
	return all, format, err
}

// formatted are the arguments, and the format that is asked for.
func formatted(f *flag.FlagSet, args []string) (files []string, format string, err error) {
	asked := f.String("format", "text", "text, csv, json or md")
	if files, err = parse(f, args); err != nil {
		return nil, "", err
	}
	if format, err = typed.Choice(*asked, "text", "csv", "json", "md"); err != nil {
		err = usagef("-format %q: %v", *asked, err)
	}
	return files, format, err
}

func readLadders(files []string, l *zone.Limits) ([]ladder.Ladder, error) {
	if err := l.Validate(); err != nil {
		return nil, usageError{err}
	}
	if len(files) == 0 {
		return nil, usagef("no input: expected CSV files or run records")
	}
	return ladder.Read(files)
}

func zoneVerb(e env, f *flag.FlagSet, args []string) error {
	limits := limitFlags(f)
	var bounds []float64
	ratiosFlag(f, &bounds)
	all, format, err := ladders(f, args, limits)
	if err != nil {
		return err
	}
	if bounds != nil {
		return sensitivity(e.stdout, format, all, *limits, bounds)
	}
	zones := []zone.Zone{}
	for _, l := range all {
		z, err := zone.Of(l, *limits)
		if err != nil {
			return err
		}
		zones = append(zones, z)
	}
	switch format {
	case "json":
		return writeJSON(e.stdout, zones)
	case "csv":
		return table(e.stdout, format, zoneCSV(zones))
	case "md":
		return table(e.stdout, format, zoneMarkdown(zones))
	}
	for i, z := range zones {
		if i > 0 {
			fmt.Fprintln(e.stdout)
		}
		zoneText(e.stdout, z)
	}
	return nil
}

// rate writes a rate, - for none.
func rate(r *int64) string {
	if r == nil {
		return "-"
	}
	return ladder.FormatRate(*r)
}

// edge says that the edge is only a lower bound.
func edge(r *int64, lowerBound bool) string {
	if lowerBound {
		return ">= " + rate(r)
	}
	return rate(r)
}

// us writes microseconds, - for what is not known.
func us(v float64) string {
	if math.IsNaN(v) {
		return "-"
	}
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'f', 1, 64)
}

func zoneText(w io.Writer, z zone.Zone) {
	line := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-14s %s\n", name, fmt.Sprintf(format, args...))
	}
	switch {
	case z.Edge == nil:
		fmt.Fprintf(w, "%s: no comfort zone: the lowest rate, %s, fails\n", z.Product, ladder.FormatRate(z.Points[0].Rate))
	case z.LowerBound:
		fmt.Fprintf(w, "%s: comfort zone to %s at least: the highest rate of the sweep passes\n", z.Product, rate(z.Edge))
	default:
		fmt.Fprintf(w, "%s: comfort zone to %s\n", z.Product, rate(z.Edge))
	}
	if p := z.AtEdge; p != nil {
		line("at the edge", "p50 %s us, p99 %s us, ratio %.2f", us(p.P50US), us(p.P99US), p.Ratio)
	}
	if p := z.Floor; p != nil {
		line("p50 floor", "%s us at %s", us(p.P50US), ladder.FormatRate(p.Rate))
	}
	if k := z.Knee; k.Rate != nil {
		line("knee", "%s: p50 rises from %s, p99 from %s, throughput falls behind from %s", rate(k.Rate), rate(k.P50), rate(k.Tail), rate(k.Throughput))
	} else {
		line("knee", "not reached in this sweep")
	}
	line("max sustained", "%.0f/s, at %s offered", z.MaxSustained.Achieved, ladder.FormatRate(z.MaxSustained.Rate))
	if p := z.FirstFailing; p != nil {
		line("first failing", "%s: %s", ladder.FormatRate(p.Rate), p.Why())
	}
	runs := 0
	for _, p := range z.Points {
		runs += p.Runs
		if p.Noise {
			line("noise", "%s: %s; ignored because it is a single run between two passing rates", ladder.FormatRate(p.Rate), p.Why())
		}
		if len(p.Distrust) > 0 {
			line("distrust", "%s: a run at this rate is INVALID (%s)", ladder.FormatRate(p.Rate), strings.Join(p.Distrust, ", "))
		}
	}
	line("ladder", "%s: %d rates from %s to %s, %d runs%s", z.File, len(z.Points), ladder.FormatRate(z.Points[0].Rate), ladder.FormatRate(z.Points[len(z.Points)-1].Rate), runs, settings(z))
	line("limits", "p99/p50 %g, achieved %g, drops %g", z.Limits.Ratio, z.Limits.Achieved, z.Limits.Drops)
	if z.Limits.TailUS > 0 {
		line("", "p99 is already high at the lowest rate (%s us), so other rates may reach %g times that", us(z.Limits.TailUS), z.Limits.Ratio)
	}
}

// settings that are known, in a fixed order. The groups are too long for a line;
// -format json has them.
func settings(z zone.Zone) string {
	text := ""
	for _, name := range record.Columns {
		if v := z.Settings[name]; v != "" {
			text += ", " + name + " " + v
		}
	}
	return text
}

func zoneMarkdown(zones []zone.Zone) [][]string {
	rows := [][]string{{"product", "comfort zone", "p50 / p99 there", "p50 floor", "knee", "max sustained", "first rate that fails, and why"}}
	for _, z := range zones {
		row := []string{z.Product, edge(z.Edge, z.LowerBound), "-", "-", rate(z.Knee.Rate), fmt.Sprintf("%.0f/s", z.MaxSustained.Achieved), "-"}
		if p := z.AtEdge; p != nil {
			row[2] = fmt.Sprintf("%s / %s us", us(p.P50US), us(p.P99US))
		}
		if p := z.Floor; p != nil {
			row[3] = fmt.Sprintf("%s us @ %s", us(p.P50US), ladder.FormatRate(p.Rate))
		}
		if p := z.FirstFailing; p != nil {
			row[6] = fmt.Sprintf("%s: %s", ladder.FormatRate(p.Rate), p.Why())
		}
		rows = append(rows, row)
	}
	return rows
}

func zoneCSV(zones []zone.Zone) [][]string {
	rows := [][]string{{
		"file", "product", "edge", "lower_bound", "p50_us", "p99_us", "floor_us", "floor_rate",
		"knee", "knee_p50", "knee_tail", "knee_throughput", "max_sustained", "first_failing", "why",
	}}
	// What there is none of is empty.
	whole := func(r *int64) string {
		if r == nil {
			return ""
		}
		return strconv.FormatInt(*r, 10)
	}
	real := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	for _, z := range zones {
		row := []string{z.File, z.Product, whole(z.Edge), strconv.FormatBool(z.LowerBound), "", "", "", "",
			whole(z.Knee.Rate), whole(z.Knee.P50), whole(z.Knee.Tail), whole(z.Knee.Throughput), real(z.MaxSustained.Achieved), "", ""}
		if p := z.AtEdge; p != nil {
			row[4], row[5] = real(p.P50US), real(p.P99US)
		}
		if p := z.Floor; p != nil {
			row[6], row[7] = real(p.P50US), whole(&p.Rate)
		}
		if p := z.FirstFailing; p != nil {
			row[13], row[14] = whole(&p.Rate), p.Why()
		}
		rows = append(rows, row)
	}
	return rows
}
