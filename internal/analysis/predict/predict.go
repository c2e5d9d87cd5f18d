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
	// bound, or the ceiling by less than its error) or "unknown".
	Load string `json:"load"`
	// Outside has, for each figure that would be extrapolated, the fitted ranges that the point is not in.
	Outside map[string][]string `json:"outside,omitempty"`
	// Withheld names the figures that are 0 because their error is unknown or too large.
	Withheld []string `json:"withheld,omitempty"`
	// Throughput is that of one closed-loop client, if the question was about one.
	Throughput float64 `json:"throughput,omitempty"`
	// Errors are those at this point. Each figure has one, except a lower bound.
	Errors  Errors `json:"errors"`
	Command string `json:"command"`
	Fit     *Fit   `json:"fit"`
	// Records are those of the fit, unless it was shipped.
	Records []string `json:"records,omitempty"`
}

// Predict evaluates the fit. It withholds each figure whose error is unknown or above maxError.
func (f *Fit) Predict(p Point) Prediction {
	e := f.Evaluate(p)
	e.Outside = map[string][]string{}
	outside := func(figure string, r Range, p Point) bool {
		if ranges := r.outside(p); ranges != nil {
			e.Outside[figure] = ranges
		}
		return e.Outside[figure] != nil
	}
	if f.Ceiling != nil {
		if !e.AtLeast {
			e.Errors.Ceiling = stated(f.Accuracy.at(figureCeiling, p.conditions()))
		}
		if outside(figureCeiling, f.Ceiling.Range, p.conditions()) || !e.AtLeast && e.Errors.Ceiling == nil {
			e.Withheld, e.Ceiling, e.AtLeast, e.LimitedBy, e.Load, e.Errors.Ceiling = []string{figureCeiling}, 0, false, "", unknownState, nil
		} else if e.Load == saturates && p.Rate <= e.Ceiling*(1+*e.Errors.Ceiling) {
			e.Load = maySaturate
		}
	}
	if e.Load == saturates {
		return e
	}
	// The formulas have no term for the queue near a ceiling.
	supported := e.Load == sustains || e.Load == unknownState
	latency := func(figure string, l *Latency) (ms float64, relative *float64) {
		if l == nil {
			return 0, nil
		}
		relative = stated(f.Accuracy.latencyError(figure, l, p))
		if outside(figure, l.Range, l.Range.lightest(p)) || relative == nil || !supported {
			e.Withheld, supported = append(e.Withheld, figure), false // and no p99 without a p50
			return 0, nil
		}
		return l.at(p), relative
	}
	e.P50MS, e.Errors.P50 = latency(figureP50, f.P50)
	e.P99MS, e.Errors.P99 = latency(figureP99, f.P99)
	// A closed loop can reach a rate at which an open one has built a queue.
	if e.Load == sustains && f.P50 != nil && e.P50MS == 0 && e.Outside[figureP50] == nil {
		e.Load = unknownState
	}
	return e
}

// Evaluate applies the formulas at any point, whatever their error.
func (f *Fit) Evaluate(p Point) Prediction {
	e := Prediction{Product: f.Product, Cold: f.Cold, Load: unknownState, Fit: f, Records: f.Files}
	if f.Ceiling != nil {
		ceiling, limit := f.Ceiling.at(p)
		if lowerBound(limit) {
			ceiling = min(ceiling, f.Ceiling.assured(p))
		}
		e.Ceiling, e.LimitedBy, e.AtLeast = significant(ceiling, 4), limit, lowerBound(limit)
		switch {
		case p.Rate > e.Ceiling && e.AtLeast:
			e.Load = maySaturate
		case p.Rate > e.Ceiling:
			e.Load = saturates
			return e
		case p.Rate > knee*e.Ceiling:
			e.Load = nearCeiling
		default:
			e.Load = sustains
		}
	}
	e.P50MS, e.P99MS = f.P50.at(p), f.P99.at(p)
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
	if q.ClientAt > 1 && (q.Zones == nil || q.Zones[q.ClientAt-1] != q.Zones[0]) {
		return q.RTTMS
	}
	return 0
}

func (q Question) floorMS() float64 { return significant(q.RTTMS+q.SyncMS+q.clientMS(), 4) }

func (p Point) options() string {
	exact := func(ms float64) string { return strconv.FormatFloat(ms, 'f', -1, 64) + "ms" }
	return "RTT=" + exact(p.RTTMS) + " SYNC_LATENCY=" + exact(p.SyncMS)
}

// options returns those that describe the network and the disk.
func (q Question) options() string {
	if q.Zones == nil {
		return q.Point.options()
	}
	return "ZONES=" + strings.Join(q.Zones, ",") + " " + q.Point.options()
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
	if q.Zones == nil {
		add("CLUSTER", w.Nodes, 3)
	}
	add("SIZE", w.Size, 64)
	if release := catalog.Find(f.Product).Versions.Find(f.Setup.Version); release != "" {
		add("SERVER_VERSION", f.Product+"@"+release, f.Product+"@"+Pinned(f.Product))
	}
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
