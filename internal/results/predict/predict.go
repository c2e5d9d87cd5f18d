package predict

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"raftrig/internal/catalog"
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
	// Load is "sustains", "near the ceiling", "saturates", "may saturate" (the rate exceeds a lower
	// bound) or "unknown".
	Load string `json:"load"`
	// Outside has, for each figure that is extrapolated, the fitted ranges that the point is not in.
	Outside map[string][]string `json:"outside,omitempty"`
	// Errors are those on held-out conditions, or without such, on those left out in turn.
	Errors  Errors `json:"errors"`
	Command string `json:"command"`
	Fit     *Fit   `json:"fit"`
	// Records are those of the fit, unless it was shipped.
	Records []string `json:"records,omitempty"`
}

// Predict evaluates the fit.
func (f *Fit) Predict(p Point) Prediction {
	e := Prediction{Product: f.Product, Load: unknownState, Outside: map[string][]string{}, Errors: f.LeftOut, Fit: f, Records: f.Files}
	e.Command = f.command(p, f.Product)
	if f.HeldOut != nil {
		e.Errors = errorsOf(f.HeldOut)
	}
	mark := func(figure string, ranges []string) {
		if ranges != nil {
			e.Outside[figure] = ranges
		}
	}
	if f.Ceiling != nil {
		ceiling, limit := f.Ceiling.at(p)
		e.Ceiling, e.LimitedBy, e.AtLeast = significant(ceiling, 4), limit, lowerBound(limit)
		mark(figureCeiling, f.Ceiling.Range.outside(p.conditions()))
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
		mark(figureP50, f.P50.Range.outside(p))
	}
	if f.P99 != nil {
		e.P99MS = significant(f.P99.Formula.at(p), 4)
		mark(figureP99, f.P99.Range.outside(p))
	}
	return e
}

func (p Point) options() string {
	exact := func(ms float64) string { return strconv.FormatFloat(ms, 'f', -1, 64) + "ms" }
	text := "RTT=" + exact(p.RTTMS) + " SYNC_LATENCY=" + exact(p.SyncMS)
	if p.Rate > 0 {
		text += " RATE=" + strconv.FormatFloat(p.Rate, 'f', 0, 64)
	}
	return text
}

// command measures products at a point with the fit's workload.
func (f *Fit) command(p Point, products ...string) string {
	list := strings.Join(products, " ")
	if strings.ContainsFunc(list, func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789_-./", r) }) {
		list = "'" + strings.ReplaceAll(list, "'", `'\''`) + "'"
	}
	words, w := []string{"raftrig compare PRODUCTS=" + list, p.options()}, f.Workload
	add := func(name string, value, implied any) {
		if f.Used > 0 && value != implied {
			words = append(words, fmt.Sprint(name, "=", value))
		}
	}
	durable := record.Memory
	if p.SyncMS > 0 {
		durable = record.Synced
	}
	add("DURABLE", cmp.Or(w.Durable, durable), durable)
	add("PROFILE", w.Profile, record.Tuned)
	add("CLUSTER", w.Nodes, 3)
	add("SIZE", w.Size, 64)
	if catalog.Find(f.Product).IsLibrary() {
		add("FRONTEND", f.Setup.Frontend, record.Common)
	}
	if client := strings.TrimSpace(strings.TrimPrefix(f.Setup.Client, defaultKeys)); client != "" {
		words = append(words, client)
	}
	return strings.Join(words, " ")
}

// defaultKeys begins Setup.Client of a product with keys, unless they were set.
const defaultKeys = "KEYS=10000 KEY_DIST=uniform"
