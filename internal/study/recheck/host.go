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

	leastUS, mostUS float64 // of the calibrations behind Here
}

// Calibrator measures this host.
type Calibrator func(context.Context) (hostspeed.Calibration, error)

// calibrations are those of one recheck that succeeded, the shortest first.
type calibrations []hostspeed.Calibration

// around returns a Runner that adds a calibration before and after each command.
func (all *calibrations) around(ctx context.Context, calibrate Calibrator, run Runner) Runner {
	add := func() {
		if c, _ := calibrate(ctx); c.WriteUS > 0 {
			*all = append(*all, c)
			slices.SortFunc(*all, func(a, b hostspeed.Calibration) int { return cmp.Compare(a.WriteUS, b.WriteUS) })
		}
	}
	return func(args []string) ([]byte, error) {
		add()
		defer add()
		return run(args)
	}
}

// moveTo moves the tolerated range to a host with those calibrations. It uses nothing that was
// measured of the product here.
func (f *Figure) moveTo(host calibrations) {
	h := f.Host
	if h == nil || len(host) == 0 {
		return
	}
	// The published calibration is a median too. This is the lower one, because other work on the
	// host lengthens a calibration, which could excuse a slower product.
	here := host[(len(host)-1)/2]
	h.leastUS, h.mostUS = host[0].WriteUS, host[len(host)-1].WriteUS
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
		h := calibrated[0].Host
		notes = append(notes, fmt.Sprintf("%s; range %.0f to %.0f us; cores: %d; the tolerated latencies include the host's share",
			describeHost(h.Here.WriteUS, h.Published.WriteUS), h.leastUS, h.mostUS, h.Here.Cores))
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
