package loadgen

import (
	"fmt"
	"strings"
	"testing"
	"time"

	hdrhistogram "github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

func TestEmulationVerdict(t *testing.T) {
	scripted := func(seconds int) func(*record.Run) {
		return func(r *record.Run) {
			r.Script, r.MeasuredS = "1s kill leader", float64(seconds)
			for i := range seconds {
				r.Series = append(r.Series, record.Second{Second: i, Phase: "measure", Offered: 50, OK: 50, MaxUS: 2e5})
			}
		}
	}
	for name, c := range map[string]struct {
		latency time.Duration
		edit    func(*record.Run)
		want    string
	}{
		"as asked":        {25 * time.Millisecond, func(*record.Run) {}, ""},
		"short syncs":     {23 * time.Millisecond, func(*record.Run) {}, ""},
		"late":            {25 * time.Millisecond, func(r *record.Run) { r.Emulation.PacketError.P50US = 700 }, "emulator: the emulator's delays were off by 1.4 ms at p50"},
		"late tail":       {25 * time.Millisecond, func(r *record.Run) { r.Emulation.SyncError.P99US = 9e3 }, "emulator: the emulator's delays were off by 9.0 ms at p99"},
		"overflow":        {25 * time.Millisecond, func(r *record.Run) { r.Emulation.Overflowed = 1 }, "emulator: the emulator could not hold 1 packets"},
		"gone":            {25 * time.Millisecond, func(r *record.Run) { r.Emulation.Err = "no answer" }, "emulator: no answer"},
		"O_SYNC":          {25 * time.Millisecond, func(r *record.Run) { r.Emulation.Syncs = r.Emulation.Syncs[:1] }, "bypassed: only 1 of 3 nodes made the syncs"},
		"only snapshots":  {25 * time.Millisecond, func(r *record.Run) { r.MeasuredS, r.Emulation.Seconds = 10, 10 }, "bypassed: only 0 of 3 nodes made the syncs that these writes require (96)"},
		"one long stall":  {25 * time.Millisecond, func(r *record.Run) { r.MeasuredS, r.Emulation.Seconds, r.Latency.MaxUS = 10, 10, 9e6 }, ""},
		"faults":          {5 * time.Second, scripted(10), ""},
		"faults with AIO": {5 * time.Second, scripted(60), "bypassed: the nodes made only 18 syncs"},
		"no quorum":       {5 * time.Millisecond, func(r *record.Run) { r.Cluster.Durable, r.Emulation.PacketError.P99US = record.Memory, 0 }, "bypassed: writes took 5.0 ms at p50"},
		"other syncs":     {21 * time.Millisecond, func(*record.Run) {}, "bypassed: writes took 21.0 ms at p50"},
		"none promised":   {21 * time.Millisecond, func(r *record.Run) { r.Cluster.Durable = record.Written }, ""},
	} {
		h := hdrhistogram.New(1, int64(time.Minute), 3)
		_ = h.RecordValues(int64(c.latency), 10000)
		run := &record.Run{
			Cluster:    record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}, LeaderBefore: 1, LeaderAfter: 1, Durable: record.Synced},
			Conditions: &record.Conditions{RTTUS: []float64{20e3}, SyncUS: []float64{4e3}},
			Emulation:  &record.Emulation{PacketError: record.DelayError{P50US: 40, P99US: 2e3}, Syncs: []record.NodeSyncs{{Count: 9}, {Count: 9}, {}}},
			Measured:   record.Counters{OK: 10000}, Latency: record.NewDistribution(h, int64(c.latency), 0, 0),
		}
		c.edit(run)
		got := ""
		judgeEmulation(run, DefaultLimits(), func(code string, _, _ float64, format string, args ...any) {
			got += code + ": " + fmt.Sprintf(format, args...)
		})
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A product whose writes escape DISK gets neither a figure nor a VALID run.
func TestUncountedDiskWrites(t *testing.T) {
	for name, c := range map[string]struct {
		edit          func(*record.Run)
		amplification float64
		want          string
	}{
		"counted":       {func(*record.Run) {}, 2, ""},
		"a few guesses": {func(r *record.Run) { r.Emulation.Syncs[1].Uncounted = 5 }, 2, ""},
		"many guesses":  {func(r *record.Run) { r.Emulation.Syncs[1].Uncounted = 6 }, 0, "the size of 6 of node 2's 100 syncs is unknown"},
		"unseen bytes":  {func(r *record.Run) { r.Knobs.Size = 30_000 }, 0, "the nodes synced only 10% of"},
		"only a tail":   {func(r *record.Run) { r.Knobs.Size, r.Conditions.Disk = 30_000, &record.DiskLimits{P99US: 9e3} }, 0, ""},
		"in memory":     {func(r *record.Run) { r.Knobs.Size, r.Cluster.Durable = 30_000, record.Memory }, 0, ""},
		"without DISK":  {func(r *record.Run) { r.Knobs.Size, r.Conditions.Disk = 30_000, nil }, 0, ""},
	} {
		disk := record.NodeSyncs{Count: 100, Bytes: 2e6}
		run := &record.Run{
			Cluster:    record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}, Durable: record.Synced},
			Conditions: &record.Conditions{SyncUS: []float64{2e3}, Disk: &record.DiskLimits{IOPS: 500}},
			Emulation:  &record.Emulation{Syncs: []record.NodeSyncs{disk, disk, disk}},
			Measured:   record.Counters{OK: 1000}, Knobs: record.Knobs{Size: 1000},
		}
		c.edit(run)
		got := ""
		judgeEmulation(run, DefaultLimits(), func(_ string, _, _ float64, format string, args ...any) { got += fmt.Sprintf(format, args...) })
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") || run.WriteAmplification() != c.amplification {
			t.Errorf("%s: %q, amplification %v", name, got, run.WriteAmplification())
		}
	}
}
