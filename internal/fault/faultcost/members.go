package faultcost

import (
	"slices"
	"strconv"

	"raftrig/internal/results/table"
	"raftrig/record"
)

// catchUp is the part of a cost that concerns membership changes and snapshots.
type catchUp struct {
	RedundantS  []float64 `json:"redundant_s,omitempty"`
	ReceivedMiB []float64 `json:"received_mib,omitempty"`
	Snapshots   []float64 `json:"snapshots_installed,omitempty"`
	P99BeforeMS []float64 `json:"p99_before_ms,omitempty"`
	P99DuringMS []float64 `json:"p99_during_ms,omitempty"`
	// P99AtLeast means that some of P99DuringMS are lower bounds.
	P99AtLeast bool `json:"p99_during_at_least,omitempty"`
	// Loops describes each snapshot loop.
	Loops []string `json:"snapshot_loops,omitempty"`
}

func (c *catchUp) note(f record.Fault) {
	if m := f.Membership; m != nil && m.RedundantS != nil {
		c.RedundantS = append(c.RedundantS, *m.RedundantS)
		if m.ReceivedBy != "" {
			c.ReceivedMiB = append(c.ReceivedMiB, float64(m.ReceivedBytes)/(1<<20))
		}
	}
	if f.P99BeforeUS > 0 && f.P99DuringUS > 0 {
		c.P99BeforeMS, c.P99DuringMS = append(c.P99BeforeMS, f.P99BeforeUS/1e3), append(c.P99DuringMS, f.P99DuringUS/1e3)
		c.P99AtLeast = c.P99AtLeast || f.P99DuringAtLeast
	}
	// Older records have neither, and did not count snapshots.
	if f.Membership != nil || f.P99BeforeUS > 0 || f.SnapshotsInstalled > 0 {
		c.Snapshots = append(c.Snapshots, float64(f.SnapshotsInstalled))
	}
	if f.SnapshotLoop != nil {
		c.Loops = append(c.Loops, f.SnapshotLoop.String())
	}
	for _, values := range c.columns() {
		slices.Sort(values)
	}
}

// catchUpCSV names the columns.
var catchUpCSV = []string{"redundant_s", "received_mib", "snapshots_installed", "p99_before_ms", "p99_during_ms", "p99_during_at_least"}

func (c catchUp) columns() [][]float64 {
	return [][]float64{c.RedundantS, c.ReceivedMiB, c.Snapshots, c.P99BeforeMS, c.P99DuringMS}
}

var (
	timeToRedundancy = cost("redundant_s", table.Seconds)
	received         = cost("received_mib", table.Mebibytes)
	snapshots        = cost("snapshots_installed", table.Count).In(table.Format{Notation: table.Trimmed, Decimals: 1, Marks: table.Unmarked})
)

// catchUpTable has the steps that changed members or caused snapshots.
func (d *Product) catchUpTable() table.Table {
	t := table.Table{Header: []string{"step", "n", "full redundancy", "received MiB", "snapshots", "p99 before ms", "p99 during ms"}}
	for _, c := range d.Faults {
		if len(c.Snapshots) == 0 || len(c.RedundantS) == 0 && slices.Max(c.Snapshots) == 0 {
			continue
		}
		t.Add([]string{c.Fault, strconv.Itoa(len(c.Snapshots))}, c.median(timeToRedundancy, c.RedundantS), c.median(received, c.ReceivedMiB),
			c.median(snapshots, c.Snapshots), c.median(p99Before, c.P99BeforeMS), c.lowerBound(p99During, c.P99DuringMS, c.P99AtLeast))
	}
	return t
}
