package loadgen

import (
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

// rampBands divides a ramp's window into equal bands and measures each. A request belongs to
// the band in which it was scheduled. Bands that an interrupted run did not finish are left out.
func rampBands(c Config, run *record.Run, endings []Ending) []record.RampBand {
	if c.change().RampTo == 0 {
		return nil
	}
	n := time.Duration(10)
	if c.Measure >= 20*time.Second {
		n = 20
	}
	// Endings have whole microseconds.
	opens := c.Warmup.Truncate(time.Microsecond)
	band := func(t time.Duration) int {
		if t < opens {
			return -1
		}
		return int((t - opens) * n / c.Measure)
	}
	bands := make([]record.RampBand, int(float64(n)*run.MeasuredS/c.Measure.Seconds()+1e-9))
	latencies := make([]*Histogram, len(bands))
	for i := range bands {
		bands[i].ForS = c.Measure.Seconds() / float64(n)
		bands[i].AtS = c.Warmup.Seconds() + float64(i)*bands[i].ForS
		latencies[i] = hdrhistogram.New(1, c.longest(), 3)
	}
	for _, e := range endings {
		if i := band(e.Due()); i >= 0 && i < len(bands) {
			if bands[i].Offered++; e.OK() {
				bands[i].OK++
				_ = latencies[i].RecordValue(min(e.Latency().Nanoseconds(), c.longest()))
			}
		}
		if i := band(e.At()); e.OK() && i >= 0 && i < len(bands) {
			bands[i].Answered++
		}
	}
	for i := range bands {
		b := &bands[i]
		d := record.NewDistribution(latencies[i], 0, b.Offered-b.OK, int64(run.Latency.BeyondUS*1e3))
		if p, ok := d.Figure(50); ok {
			b.P50 = &p
		}
		if p, ok := d.Figure(99); ok {
			b.P99 = &p
		}
		for _, s := range run.Series {
			if at := float64(s.Second); at+1 > b.AtS && at < b.AtS+b.ForS {
				b.LagMaxUS = max(b.LagMaxUS, s.LagMaxUS)
			}
		}
	}
	// From the highest rate down, so that a stall at a lower rate is not taken for the knee.
	order := slices.Backward(bands)
	if c.change().RampTo < c.Rate {
		order = slices.All(bands)
	}
	for i, b := range order {
		if !behind(b) {
			break
		}
		bands[i].Saturated = true
	}
	return bands
}

// behind reports whether acknowledgements fell 2% short of the offered requests in a band, or
// 0.1% of its requests got none. A few requests are always in flight at its edges.
func behind(b record.RampBand) bool {
	const inFlight = 3
	return 50*(b.Offered-b.Answered-inFlight) > b.Offered || 1000*(b.Offered-b.OK) > b.Offered
}

// judgeRamp checks the part of a ramp below saturation. Above it, losses are the result.
func judgeRamp(run *record.Run, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	var offered, lost int64
	for _, b := range run.Ramp {
		if !b.Saturated {
			offered, lost = offered+b.Offered, lost+b.Offered-b.OK
		}
	}
	if share := float64(lost) / float64(max(1, offered)); lost > 0 && share >= l.Errors {
		fail("errors", share, l.Errors, "%d requests below the ramp's saturation were not acknowledged, %s of those offered (limit %s): check the server logs",
			lost, percent(share), percent(l.Errors))
	}
	if len(run.Ramp) > 0 && offered == 0 && l.Queue < 1 {
		_, from := run.Knee()
		fail("overload", 1, l.Queue, "the ramp was saturated even at its lowest rate, %.0f/s: lower RATE, or check the server logs", from)
	}
}

// doubtRamp checks a record's bands against its counters, because they excuse losses.
func doubtRamp(r *record.Run) []string {
	var offered, ok int64
	for _, b := range r.Ramp {
		if offered, ok = offered+b.Offered, ok+b.OK; b.Saturated && !behind(b) {
			return []string{fmt.Sprintf("its ramp is marked as saturated at %.0f/s, where it kept up", b.Rate())}
		}
	}
	if m := r.Measured; r.Knobs.RampTo != 0 && !r.Rig.Interrupted && (offered != m.Offered || ok != m.OK) {
		return []string{fmt.Sprintf("its ramp has %d requests offered and %d answered, but the counters have %d and %d", offered, ok, m.Offered, m.OK)}
	}
	return nil
}
