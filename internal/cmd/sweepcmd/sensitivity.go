package sweepcmd

import (
	"errors"
	"flag"
	"math"
	"strconv"
	"strings"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/text/typed"
)

// sensitivityVerb prints the edges with a row per bound and a column per sweep.
func sensitivityVerb(e env, f *flag.FlagSet, args []string) error {
	limits, bounds := throughputFlags(f), zone.Bounds()
	f.Func("ratios", "comma-separated `bounds` of p99/p50 (default 2 to 6 in steps of 0.5)", func(s string) error {
		bounds = nil
		for _, word := range typed.Values(s) {
			v, err := strconv.ParseFloat(strings.TrimSuffix(word, "x"), 64)
			if err != nil || !(v >= 1 && v <= 1e6) {
				return errors.New("expected numbers of 1 or more, separated by commas")
			}
			bounds = append(bounds, v)
		}
		return nil
	})
	sweeps, format, err := ladders(e, f, args, limits)
	if err != nil {
		return err
	}
	var all []zone.Sensitivity
	shown, csv := render.Table{{"p99/p50 bound"}}, render.Table{{"ratio"}}
	for _, l := range sweeps {
		s, err := zone.SensitivityOf(l, *limits, bounds)
		if err != nil {
			return err
		}
		all = append(all, s)
		shown[0], csv[0] = append(shown[0], s.Product), append(csv[0], s.Product)
	}
	var lowerBound, invalid render.Lines
	for i, bound := range bounds {
		ratio := strconv.FormatFloat(bound, 'f', -1, 64)
		if bound == math.Trunc(bound) {
			ratio += ".0"
		}
		row, fields := []string{ratio + "x"}, []string{ratio}
		for _, s := range all {
			at, field := s.Edges[i], ""
			if at.Edge != nil {
				field = strconv.FormatInt(*at.Edge, 10)
			}
			if at.LowerBound {
				lowerBound = render.Lines{">= lower bound: the highest rate of the sweep passes"}
			}
			text := zone.FormatEdge(at.Edge, at.LowerBound)
			if at.Invalid {
				text, invalid = text+zone.InvalidMark, render.Lines{"(INVALID): at least half of the runs at that rate are INVALID"}
			}
			row, fields = append(row, text), append(fields, field)
		}
		shown, csv = append(shown, row), append(csv, fields)
	}
	return render.Write(e.stdout, format, render.Composed{Value: all, Text: render.Document{shown, append(lowerBound, invalid...)}, Rows: csv})
}
