package recheck

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/study/hostspeed"
)

// OnlyHost is the value of ONLY that calibrates the host, and checks no figure.
const OnlyHost = "host"

const (
	// shareError is the part of the host's share by which its estimate may be wrong. One
	// calibration cannot have every product's mix of computation and wakeups.
	shareError = 0.5
	// maxShareMS is one sync of the presets. The error of a larger share could hide an added one.
	maxShareMS = 2
)

// Host explains what this host is expected to add to a published latency.
type Host struct {
	// PublishedUS and MeasuredUS are the calibrations of the two hosts.
	PublishedUS float64 `json:"published_us"`
	MeasuredUS  float64 `json:"measured_us,omitempty"`
	// CPUMS is the part of the published latency that depends on the host's speed.
	CPUMS float64 `json:"cpu_ms"`
	// ShareMS is negative on a faster host. The figure's Low and High include it.
	ShareMS float64 `json:"share_ms"`
}

// Calibrator measures this host.
type Calibrator func(context.Context) (hostspeed.Calibration, error)

// around returns the shorter calibration of one before and one after run, or 0 if both failed.
// Other work on the host only lengthens a calibration, which could excuse a slower product.
func (calibrate Calibrator) around(ctx context.Context, run func()) float64 {
	before, _ := calibrate(ctx)
	run()
	after, _ := calibrate(ctx)
	if before.WriteUS == 0 || after.WriteUS == 0 {
		return before.WriteUS + after.WriteUS
	}
	return min(before.WriteUS, after.WriteUS)
}

// moveTo moves the tolerated range to a host with that calibration. It uses nothing that was
// measured of the product here.
func (f *Figure) moveTo(calibrationUS float64) {
	h := f.Host
	if h == nil || calibrationUS == 0 {
		return
	}
	h.MeasuredUS, h.ShareMS = calibrationUS, h.CPUMS*(calibrationUS/h.PublishedUS-1)
	f.Low += h.ShareMS - shareError*math.Abs(h.ShareMS)
	f.High += h.ShareMS + shareError*math.Abs(h.ShareMS)
}

func (f *Figure) calibrated() bool { return f.Host != nil && f.Host.MeasuredUS > 0 }

// hostNotes state the calibrations behind the latencies, if any were measured.
func hostNotes(figures []*Figure) (notes []string) {
	measured := results.Where(figures, func(f *Figure) bool { return f.Kind == latency && f.Measured > 0 })
	calibrated := results.Where(measured, (*Figure).calibrated)
	if len(calibrated) > 0 {
		us := results.Map(calibrated, func(f *Figure) float64 { return f.Host.MeasuredUS })
		notes = append(notes, fmt.Sprintf("%s; range %.0f to %.0f us; the tolerated latencies include the host's share",
			describeHost(results.Median(us), calibrated[0].Host.PublishedUS), slices.Min(us), slices.Max(us)))
	}
	if len(calibrated) < len(measured) {
		notes = append(notes, "host: its share is not known for every latency, because a calibration is missing: see raftrig recheck ONLY=host")
	}
	return notes
}

func describeHost(hereUS, publishedUS float64) string {
	text := fmt.Sprintf("host: an imitated write without any product takes %.0f us here", hereUS)
	if publishedUS == 0 {
		return text + ", and the published figures have no calibration"
	}
	return text + fmt.Sprintf(", %.2f times the %.0f us on the host of the published figures", hereUS/publishedUS, publishedUS)
}

// WriteHost calibrates this host, and compares it with the host of a folder of figures. The JSON
// is a line for that folder's conditions/host.jsonl.
func WriteHost(ctx context.Context, w io.Writer, format, dir string) error {
	here, err := hostspeed.Measure(ctx)
	if err != nil {
		return err
	} else if format == "json" {
		return json.NewEncoder(w).Encode(here)
	}
	published, err := hostspeed.Published(dir)
	if err == nil {
		_, err = fmt.Fprintln(w, describeHost(here.WriteUS, published.WriteUS))
	}
	return err
}
