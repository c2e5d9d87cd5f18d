package recheck

import (
	"cmp"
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
	// syncMS is one sync of the presets, which is the least regression that must not agree.
	syncMS = 2
)

// Host explains what this host is expected to add to a published latency.
type Host struct {
	// Published and Here are the calibrations of the two hosts.
	Published hostspeed.Calibration `json:"published"`
	Here      hostspeed.Calibration `json:"here,omitzero"`
	// CPUMS is the part of the published latency that depends on the host's speed.
	CPUMS float64 `json:"cpu_ms"`
	// FollowerMS is the CPU time of the second follower, for which a write waits only on a single core.
	FollowerMS float64 `json:"follower_ms"`
	// ShareMS is negative on a faster host. The figure's Low and High include it.
	ShareMS float64 `json:"share_ms"`
}

// Calibrator measures this host.
type Calibrator func(context.Context) (hostspeed.Calibration, error)

// around returns the shorter calibration of one before and one after run, or zero if both failed.
// Other work on the host only lengthens a calibration, which could excuse a slower product.
func (calibrate Calibrator) around(ctx context.Context, run func()) hostspeed.Calibration {
	before, _ := calibrate(ctx)
	run()
	after, _ := calibrate(ctx)
	if before.WriteUS == 0 || after.WriteUS > 0 && after.WriteUS < before.WriteUS {
		return after
	}
	return before
}

// moveTo moves the tolerated range to a host with that calibration. It uses nothing that was
// measured of the product here.
func (f *Figure) moveTo(here hostspeed.Calibration) {
	h := f.Host
	if h == nil || here.WriteUS == 0 {
		return
	}
	cpuMS := h.CPUMS
	if here.Cores == 1 && h.Published.Cores > 1 {
		cpuMS += h.FollowerMS
	}
	h.Here, h.ShareMS = here, cpuMS*here.WriteUS/h.Published.WriteUS-h.CPUMS
	f.Low += h.ShareMS - shareError*math.Abs(h.ShareMS)
	f.High += h.ShareMS + shareError*math.Abs(h.ShareMS)
}

func (f *Figure) calibrated() bool { return f.Host != nil && f.Host.Here.WriteUS > 0 }

// expected is the published figure on this host.
func (f *Figure) expected() float64 { return f.Published + cmp.Or(f.Host, new(Host)).ShareMS }

// hostNotes state the calibrations behind the latencies, if any were measured.
func hostNotes(figures []*Figure) (notes []string) {
	measured := results.Where(figures, func(f *Figure) bool { return f.Kind == latency && f.Measured > 0 })
	calibrated := results.Where(measured, (*Figure).calibrated)
	if len(calibrated) > 0 {
		us := results.Map(calibrated, func(f *Figure) float64 { return f.Host.Here.WriteUS })
		notes = append(notes, fmt.Sprintf("%s; range %.0f to %.0f us; cores: %d; the tolerated latencies include the host's share",
			describeHost(results.Median(us), calibrated[0].Host.Published.WriteUS), slices.Min(us), slices.Max(us), calibrated[0].Host.Here.Cores))
	}
	if len(calibrated) < len(measured) {
		notes = append(notes, "host: its share is not known for every latency, because a calibration is missing here or in the published figures")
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
