package predict

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/shell"
	"raftrig/record"
)

// How a rate compares with the ceiling.
const (
	sustains     = "sustains"
	nearCeiling  = "near the ceiling"
	saturates    = "saturates"
	maySaturate  = "may saturate"
	unknownState = "unknown"
)

// Prediction is the answer for one product. A figure without a fit is 0, as is the latency of a
// product that saturates.
type Prediction struct {
	Product string  `json:"product"`
	P50MS   float64 `json:"p50_ms,omitempty"`
	P99MS   float64 `json:"p99_ms,omitempty"`
	// Ceiling is in writes per second. With AtLeast it is a lower bound.
	Ceiling   float64 `json:"ceiling,omitempty"`
	AtLeast   bool    `json:"at_least,omitempty"`
	LimitedBy string  `json:"limited_by,omitempty"`
	// Cold is that of the fit.
	Cold bool `json:"cold,omitempty"`
	// Load is "sustains", "near the ceiling", "saturates", "may saturate" (the rate exceeds a lower
	// bound) or "unknown".
	Load string `json:"load"`
	// Outside has, for each figure that is extrapolated, the fitted ranges that the point is not in.
	Outside map[string][]string `json:"outside,omitempty"`
	// Withheld names the figures that are 0 because the point is far outside their range.
	Withheld []string `json:"withheld,omitempty"`
	// Throughput is that of one closed-loop client, if the question was about one.
	Throughput float64 `json:"throughput,omitempty"`
	// Errors are those on held-out conditions, or without such, on those left out in turn. An
	// extrapolated figure and a lower bound have none.
	Errors  Errors `json:"errors"`
	Command string `json:"command"`
	Fit     *Fit   `json:"fit"`
	// Records are those of the fit, unless it was shipped.
	Records []string `json:"records,omitempty"`
}

// Errors are those of the figures inside the fitted range.
func (f *Fit) Errors() Errors {
	if f.HeldOut != nil {
		return errorsOf(f.HeldOut)
	}
	return f.LeftOut
}

// Predict evaluates the fit, and withholds what its runs do not support.
func (f *Fit) Predict(p Point) Prediction {
	e := f.evaluate(p)
	e.Errors, e.Outside = f.Errors(), map[string][]string{}
	qualify := func(figure string, r Range, p Point, value *float64, stated **float64) {
		if ranges := r.outside(p); ranges != nil {
			e.Outside[figure], *stated = ranges, nil
		}
		if r.far(p) {
			e.Withheld, *value = append(e.Withheld, figure), 0
		}
	}
	if f.Ceiling != nil {
		if qualify(figureCeiling, f.Ceiling.Range, p.conditions(), &e.Ceiling, &e.Errors.Ceiling); e.Ceiling == 0 {
			e.AtLeast, e.LimitedBy, e.Load = false, "", unknownState
		} else if e.AtLeast {
			e.Errors.Ceiling = nil
		}
	}
	if e.Load == saturates {
		e.Errors.P50, e.Errors.P99 = nil, nil
		return e
	}
	if f.P50 != nil {
		qualify(figureP50, f.P50.Range, p, &e.P50MS, &e.Errors.P50)
	}
	if f.P99 != nil {
		qualify(figureP99, f.P99.Range, p, &e.P99MS, &e.Errors.P99)
	}
	return e
}

// evaluate applies the formulas at any point.
func (f *Fit) evaluate(p Point) Prediction {
	e := Prediction{Product: f.Product, Cold: f.Cold, Load: unknownState, Fit: f, Records: f.Files}
	if f.Ceiling != nil {
		ceiling, limit := f.Ceiling.at(p)
		if lowerBound(limit) {
			ceiling = min(ceiling, f.Ceiling.assured(p))
		}
		e.Ceiling, e.LimitedBy, e.AtLeast = significant(ceiling, 4), limit, lowerBound(limit)
		switch {
		case p.Rate > ceiling && e.AtLeast:
			e.Load = maySaturate
		case p.Rate > ceiling:
			e.Load = saturates
			return e
		case f.pastKnee(p):
			e.Load = nearCeiling
		default:
			e.Load = sustains
		}
	}
	if f.P50 != nil {
		e.P50MS = significant(f.P50.Formula.at(p), 4)
	}
	if f.P99 != nil {
		e.P99MS = significant(f.P99.Formula.at(p), 4)
	}
	return e
}

// predict adds the client to a prediction.
func (q Question) predict(f *Fit) Prediction {
	e := f.Predict(q.Point)
	for _, ms := range []*float64{&e.P50MS, &e.P99MS} {
		if *ms > 0 {
			*ms = significant(*ms+q.clientMS(), 4)
		}
	}
	if q.Rate == 0 && e.P50MS > 0 {
		e.Throughput = significant(1e3/e.P50MS, 4)
	}
	return e
}

// clientMS is the client's round trip to the leader, which is node 1.
func (q Question) clientMS() float64 {
	if q.ClientAt > 1 {
		return q.RTTMS
	}
	return 0
}

func (q Question) floorMS() float64 { return significant(q.RTTMS+q.SyncMS+q.clientMS(), 4) }

func (p Point) options() string {
	exact := func(ms float64) string { return strconv.FormatFloat(ms, 'f', -1, 64) + "ms" }
	return "RTT=" + exact(p.RTTMS) + " SYNC_LATENCY=" + exact(p.SyncMS)
}

// load returns the options that describe the client.
func (q Question) load() string {
	text := fmt.Sprintf("RATE=%.0f", q.Rate)
	if q.Rate == 0 {
		text = "THREADS=1"
	}
	if q.ClientAt > 0 {
		text += fmt.Sprint(" CLIENT_AT=", q.ClientAt)
	}
	return text
}

// command measures products as the question asks, with the fit's workload.
func (f *Fit) command(q Question, products ...string) string {
	list, w := shell.Arg(strings.Join(products, " ")), f.Workload
	words, frontend, durable := []string{"raftrig compare PRODUCTS=" + list}, record.Common, record.Memory
	if q.Rate == 0 {
		words[0], frontend = "raftrig "+list+" up client stop MODE=closed", ""
	}
	if !q.OnFleet {
		if words = append(words, q.options()); q.SyncMS > 0 {
			durable = record.Synced
		}
	}
	if words = append(words, q.load()); q.Emulate {
		words = append(words, "EMULATE=1")
	}
	add := func(name string, value, implied any) {
		if f.Used > 0 && value != implied {
			words = append(words, fmt.Sprint(name, "=", value))
		}
	}
	add("DURABLE", cmp.Or(w.Durable, durable), durable)
	add("PROFILE", w.Profile, record.Tuned)
	add("CLUSTER", w.Nodes, 3)
	add("SIZE", w.Size, 64)
	if catalog.Find(f.Product).IsLibrary() {
		add("FRONTEND", f.Setup.Frontend, frontend)
	}
	if client := strings.TrimSpace(strings.TrimPrefix(f.Setup.Client, defaultKeys)); client != "" {
		words = append(words, client)
	}
	return strings.Join(words, " ")
}

// defaultKeys begins Setup.Client of a product with keys, unless they were set.
const defaultKeys = "KEYS=10000 KEY_DIST=uniform"
