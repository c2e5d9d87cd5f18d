// Package recheck measures the published figures again, and says which of them this host reproduces.
package recheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
)

// The kinds of figures, which are the values of ONLY.
const (
	latency  = "latency"
	ceiling  = "ceiling"
	failover = "failover"
)

// Kinds are the figures that depend little on the host's CPU, in the order of the output.
var Kinds = []string{latency, ceiling, failover}

// The outcomes of a figure.
const (
	agrees     = "agrees"
	disagrees  = "disagrees"
	unmeasured = "not measured"
	// inconclusive leaves room both for the published figure and for a regression.
	inconclusive = "inconclusive"
	// declined is a figure of another version than the one in use, which it says nothing about.
	declined = "declined"
)

// smallVolume names the conditions of the figures on a disk with limits.
const smallVolume = "small-volume"

// Figure is a published figure with the range in which a rerun agrees, and the result of the rerun.
type Figure struct {
	Product string `json:"product"`
	Kind    string `json:"kind"`
	// Conditions is a preset, empty for loopback, or smallVolume, which Options then define.
	Conditions string   `json:"conditions,omitempty"`
	Options    []string `json:"options,omitempty"`
	// Rate is the load of a latency, in writes per second.
	Rate      int64   `json:"rate,omitempty"`
	Profile   string  `json:"profile"`
	Unit      string  `json:"unit"`
	Version   string  `json:"version"`
	Published float64 `json:"published"`
	Low       float64 `json:"low"`
	High      float64 `json:"high"`
	Measured  float64 `json:"measured,omitempty"`
	// Host is set for a latency that was published with a calibration.
	Host *Host `json:"host,omitempty"`
	// Bound is set if Measured is not the product's own figure.
	Bound   results.Bound `json:"bound,omitempty"`
	Outcome string        `json:"outcome"`
	// Reversed names the products that are on the other side of this one than in the published order.
	Reversed []string `json:"reversed,omitempty"`
	// Note says why nothing was measured, or what qualifies the measurement.
	Note string `json:"note,omitempty"`

	// frontend separates the libraries from the whole systems, which have no common order.
	frontend string
}

// Runner runs a command of raftrig and returns its standard output, also if it fails.
type Runner func(args []string) ([]byte, error)

// DeclineOthers spares Run the figures of another release than the one that a product would be built
// from. release returns "" if only the product's servers can tell, and Run then asks those.
func DeclineOthers(figures []*Figure, release func(product string) string) {
	for _, f := range figures {
		if used := release(f.Product); used != "" && !catalog.NamesRelease(f.Version, used) {
			f.decline(used)
		}
	}
}

func (f *Figure) decline(used string) {
	f.Measured, f.Bound, f.Outcome = 0, results.Exact, declined
	f.Note = fmt.Sprintf("published with %s, and the version in use is %s", f.Version, used)
}

// Run measures the figures in place, with one command for all products that share a method.
// Figures that a failure or an interruption leaves without a result say so.
func Run(ctx context.Context, figures []*Figure, run Runner, calibrate Calibrator) {
	var host calibrations
	for _, batch := range batches(results.Where(figures, func(f *Figure) bool { return f.Outcome != declined })) {
		if batch[0].Host == nil {
			measure(ctx, batch, run)
		} else {
			measure(ctx, batch, host.around(ctx, calibrate, run))
		}
	}
	for _, f := range figures {
		if f.Measured > 0 {
			f.judge(host)
		}
	}
	for _, p := range ranked(figures) {
		if p.reversed() {
			p.low.Reversed, p.high.Reversed = append(p.low.Reversed, p.high.Product), append(p.high.Reversed, p.low.Product)
		}
	}
}

// batches groups the figures that share a method.
func batches(figures []*Figure) [][]*Figure {
	return rank.GroupBy(figures, func(f *Figure) string { return strings.Join(f.command(), " ") })
}

// measure repeats a figure once if its run was INVALID, and never because it disagrees.
func measure(ctx context.Context, batch []*Figure, run Runner) {
	for range 2 {
		var products []string
		for _, f := range batch {
			f.Outcome, f.Note = unmeasured, "interrupted"
			products = append(products, f.Product)
		}
		if len(batch) == 0 || ctx.Err() != nil {
			return
		}
		out, err := run(append(batch[0].command(), option.Strings([]option.Var{option.FORMAT.To("json"), option.PRODUCTS.To(strings.Join(products, ","))})...))
		var replies []result
		if json.Unmarshal(out, &replies) != nil {
			replies = nil
		}
		var invalid []*Figure
		for _, f := range batch {
			if i := slices.IndexFunc(replies, func(r result) bool { return r.Product == f.Product }); i >= 0 {
				if f.take(replies[i]) {
					invalid = append(invalid, f)
				}
			} else if ctx.Err() == nil && err != nil && len(replies) == 0 {
				f.Note = fmt.Sprintf("%s failed: %v", f.command()[0], err)
			} else if ctx.Err() == nil {
				f.Note = "this host cannot run it: see raftrig doctor"
			}
		}
		batch = invalid
	}
}

// command has the options with which the figure was published, and a name of its own, so that
// it does not resume the user's plan.
func (f *Figure) command() []string {
	if f.Kind == failover {
		return commandLine("choose", option.NAME.To("recheck"), option.ONLY.To("crashes"), option.SLO.To("p99<20ms"))
	}
	if f.Conditions == smallVolume {
		return append(commandLine("compare", option.NAME.To("recheck-"+smallVolume), option.ONLY.To("ceiling"), option.PAUSE.To(0)), f.Options...)
	}
	// In a shorter closed loop, the drain of a full window makes the run INVALID.
	only, window := "ceiling", 10*time.Second
	if f.Rate == figures.LightRate {
		only, window = "light", 6*time.Second
	} else if f.Kind == latency {
		only, window = "moderate", 4*time.Second
	}
	run := spec.Run{Conditions: spec.Conditions{Preset: spec.Is(f.Conditions)}, Servers: spec.Servers{Profile: spec.Is(spec.Profile(f.Profile))}}
	name := option.NAME.To(strings.Join([]string{"recheck", f.Kind, f.Conditions, f.Profile}, "-"))
	plan := []option.Var{option.ONLY.To(only), option.WINDOW.To(window), option.PAUSE.To(0)}
	return commandLine("compare", slices.Concat([]option.Var{name}, run.Vars(option.Set{}), plan)...)
}

func commandLine(command string, options ...option.Var) []string {
	return append([]string{command}, option.Strings(options)...)
}

// take stores a measurement, and reports whether only an INVALID run prevented one.
func (f *Figure) take(r result) (invalid bool) {
	f.Measured, f.Bound, f.Note, invalid = r.value(f.Kind)
	if r.Version != f.Version && (r.Version != "" || f.Measured > 0) {
		f.decline(cmp.Or(r.Version, "unknown"))
		return false
	}
	return invalid
}

// judge sets the outcome of a measured figure.
func (f *Figure) judge(host calibrations) {
	switch f.moveTo(host); {
	case f.Measured < f.Low && f.Bound != results.AtLeast, f.Measured > f.High && f.Bound != results.AtMost:
		f.Outcome = disagrees
	case f.Bound == results.Exact && f.Host != nil && f.Measured-syncMS >= f.Low:
		f.Outcome, f.Note = inconclusive, cmp.Or(f.Note, "the tolerated range is so wide that it could hide an added sync")
	case f.Bound == results.Exact:
		f.Outcome = agrees
	default:
		f.Outcome = inconclusive
	}
}

// ErrDisagrees means that less than nine tenths of the measured figures agree.
var ErrDisagrees = errors.New("fewer than 9 of 10 measured figures agree")

// ErrReversed means that two products are in another order than published.
var ErrReversed = errors.New("the products' order differs from the published one")

// ErrProduct means that one product's latency disagrees under several presets.
var ErrProduct = errors.New("the latency disagrees under several presets")

// ErrUnmeasured means that no figure could be measured, or only as a bound.
var ErrUnmeasured = errors.New("no figure could be measured conclusively")

// ErrDeclined means that nothing disagrees, but that some product's figures are of another version.
var ErrDeclined = errors.New("not checked, because the published figures are of another version: select that version, omit the product from PRODUCTS, or measure the figures again (docs/recheck.md)")

// Conclude returns nil if no figure was declined, and the measured ones agree.
func Conclude(figures []*Figure) error {
	err := concludeMeasured(figures)
	others := results.Where(figures, func(f *Figure) bool { return f.Outcome == declined })
	if len(others) > 0 && (err == nil || err == ErrUnmeasured) {
		products := results.Distinct(others, func(f *Figure) string { return f.Product })
		return fmt.Errorf("%s: %w", strings.Join(products, ", "), ErrDeclined)
	}
	return err
}

// concludeMeasured returns nil if at least nine tenths of the measured figures agree, the order holds, and
// no product's latency disagrees twice. One product of eleven has under a tenth of the figures.
func concludeMeasured(figures []*Figure) error {
	switch agreed, disagreed := count(figures, agrees), count(figures, disagrees); {
	case agreed+disagreed == 0:
		return ErrUnmeasured
	case agreed < 9*disagreed:
		return ErrDisagrees
	case slices.ContainsFunc(figures, func(f *Figure) bool { return f.Reversed != nil }):
		return ErrReversed
	}
	latencies := results.Where(figures, func(f *Figure) bool { return f.Kind == latency })
	for _, own := range rank.GroupBy(latencies, func(f *Figure) string { return f.Product }) {
		if count(own, disagrees) > 1 {
			return fmt.Errorf("%s: %w", own[0].Product, ErrProduct)
		}
	}
	return nil
}

func count(figures []*Figure, outcome string) int {
	return len(results.Where(figures, func(f *Figure) bool { return f.Outcome == outcome }))
}
