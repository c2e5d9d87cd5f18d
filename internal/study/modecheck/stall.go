package modecheck

import (
	"fmt"
	"math"
	"slices"
	"time"

	"raftrig/record"
)

// flat is the share of the usual count that open mode keeps in every second.
const flat = 0.95

// Stalled looks at a run in which the leader stood still from the given second on,
// for stallS seconds at least: the seconds around it, and what the run did not do
// as it has to. Open mode sends on through the stall, and its largest latency covers
// it. Closed mode is asked nothing by its own replies, so the count of the stall's
// second falls by half of the stall's share of it at least. An error means that the
// record does not cover the stall.
func Stalled(run *record.Run, second int, stallS float64) (around []record.Second, faults []string, err error) {
	behind := second + int(math.Ceil(stallS)) + 2
	var sent, during []int64
	for _, x := range run.Series {
		if x.Phase != "measure" {
			continue
		}
		sent = append(sent, x.Sent)
		if x.Second >= second-2 && x.Second <= behind {
			around = append(around, x)
		}
		if x.Second >= second && x.Second <= behind {
			during = append(during, x.Sent)
		}
	}
	if len(during) <= behind-second {
		return around, nil, fmt.Errorf("the measured window ends too early: the pause and its recovery cover seconds %d to %d; raise MEASURE", second, behind)
	}
	slices.Sort(sent)
	usual, lowest := float64(sent[len(sent)/2]), float64(slices.Min(during))
	if usual == 0 {
		return around, []string{"nothing was sent"}, nil
	}
	if run.Knobs.Mode == record.OpenLoop {
		if lowest < flat*usual {
			faults = append(faults, fmt.Sprintf("the open loop sent %.0f in a second of the pause instead of %.0f: the schedule depends on replies, or the in-flight cap was reached", lowest, usual))
		}
	} else if highest := (1 - min(1, stallS)/2) * usual; lowest > highest {
		faults = append(faults, fmt.Sprintf("the closed loop sent at least %.0f per second during the pause (usually %.0f, limit %.0f): the leader was not paused, or the client does not wait for replies", lowest, usual, highest))
	}
	if largest := LargestUS(run); largest < stallS*1e6 {
		faults = append(faults, fmt.Sprintf("the maximum %s-loop latency is %.0f ms, less than the pause of %.0f ms: coordinated omission", run.Knobs.Mode, largest/1e3, stallS*1e3))
	}
	return around, faults, nil
}

// LargestUS is the largest latency, also of what was not answered.
func LargestUS(run *record.Run) float64 { return max(run.Latency.MaxUS, run.Latency.BeyondUS) }

// Margin is the part of a measurement window that must remain around a pause.
const Margin = 8 * time.Second
