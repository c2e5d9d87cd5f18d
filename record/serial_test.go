package record

import "testing"

func TestSerialIOPS(t *testing.T) {
	for name, c := range map[string]struct {
		syncs NodeSyncs
		want  float64
	}{
		"one log, and snapshots":   {NodeSyncs{Count: 5000, IOs: 9000, Overlapping: 40}, 3000},
		"a log per group":          {NodeSyncs{Count: 5000, IOs: 9000, Overlapping: 1900}, 0},
		"scattered pages":          {NodeSyncs{Count: 5000, IOs: 40_000}, 0},
		"too few syncs to overlap": {NodeSyncs{Count: 100, IOs: 100}, 0},
	} {
		c.syncs.MeanUS = 1000
		r := Run{
			Conditions: &Conditions{SyncUS: []float64{1000}, Disk: &DiskLimits{IOPS: 3000}, Model: EmulatorModel},
			Emulation:  &Emulation{Seconds: 10, Syncs: []NodeSyncs{c.syncs, {}}},
		}
		r.Knobs.Groups = 60
		if got := r.SerialIOPS(); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
