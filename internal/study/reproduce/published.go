package reproduce

import (
	"path/filepath"

	"raftrig/sweep/ladder"
)

// The settings and figures in this file are third-party data from the README of the reference
// harness, "Performance tests for implementations of Raft consensus". Its rate sweeps are the CSV
// files in sweep/published. Latencies are in microseconds, and 0 means not published.

// Credit names the source of the published figures.
const Credit = `the reference harness, "Performance tests for implementations of Raft consensus"`

// The reference's fleet and method.
const (
	referenceNodes    = 3
	referenceTopology = "multi_az"
	referenceMachine  = "c6i.2xlarge"
	referenceRTTUS    = 390
	referenceSize     = 64

	tableOutstanding = 100
	agreeOutstanding = 28
	agreeLimit       = 0.15
	largeBurst       = 10
)

// Products are those that the reference measured.
var Products = []string{"braft", "openraft", "aeron"}

// figures of one published run.
type figures struct{ rate, p50, p99, p9999, max float64 }

// reference is how one product was measured, and with which results.
type reference struct {
	// options apply to its servers and to every run.
	options []string
	burst   int
	// fixedSize is set if its protocol fixes the request size, and spins if it ran with
	// SPIN_IDLE=1, which implies dedicated threads.
	fixedSize, spins bool
	// inflight is the in-flight cap at a rate; nil leaves the client's default.
	inflight func(rate int64) int64
	// Sweep rates from twiceFrom to twiceTo ran twice.
	twiceFrom, twiceTo int64
	stallRate          int64

	closed, agreeClosed, agreeOpen, stall figures
	bursts                                []burstPair
	sweep                                 ladder.Ladder
	// measured is false for a product that only borrows the rates.
	measured bool
}

// burstPair is one rate with BURST=1 and with BURST=10.
type burstPair struct {
	rate         int64
	single, many figures
}

var references = map[string]reference{
	"braft": {
		options: []string{"WORKLOAD=compare-exchange", "CACHE=1", "PIPELINE=4", "MAX_ENTRIES_SIZE=1024"}, fixedSize: true,
		burst: largeBurst, inflight: func(int64) int64 { return 2000 },
		twiceFrom: 100_000, twiceTo: 160_000, stallRate: 1000,

		closed:      figures{rate: 94_560, p50: 1016, p99: 1913, p9999: 2539, max: 3211},
		agreeClosed: figures{rate: 35_473, p50: 745},
		agreeOpen:   figures{rate: 35_451, p50: 804},
		stall:       figures{rate: 1000, max: 614_000},
		bursts: []burstPair{
			{10_000, figures{p50: 476, p99: 534}, figures{p50: 620, p99: 918}},
			{100_000, figures{p50: 1613}, figures{p50: 1210}},
		},
	},
	"openraft": {
		burst: 1, inflight: func(int64) int64 { return 400 }, stallRate: 1000,

		closed:      figures{rate: 69_360, p50: 1350, p99: 2932, p9999: 4427, max: 5115},
		agreeClosed: figures{rate: 27_949, p50: 986},
		agreeOpen:   figures{rate: 27_926, p50: 1005},
		stall:       figures{rate: 999, max: 532_000},
		bursts:      []burstPair{{100_000, figures{p50: 1320}, figures{p50: 1358}}},
	},
	"aeron": {
		options: []string{"APPOINTED_LEADER=1"}, spins: true,
		burst: largeBurst, inflight: func(rate int64) int64 { return max(1000, rate/10) }, stallRate: 200,

		closed:      figures{rate: 186_755, p50: 534, p99: 659, p9999: 1005, max: 3241},
		agreeClosed: figures{rate: 56_840, p50: 491},
		agreeOpen:   figures{rate: 56_839, p50: 559},
		stall:       figures{rate: 201, max: 521_000},
		bursts:      []burstPair{{100_000, figures{p50: 2613, p99: 13_901}, figures{p50: 490, p99: 600}}},
	},
}

// referenceOf reads a product's published sweep from a folder. A product that the reference
// did not measure gets braft's rates and no figures.
func referenceOf(product, folder string) (ref reference, err error) {
	ref, measured := references[product]
	if ref.measured = measured; !measured {
		product = "braft"
		ref = reference{burst: largeBurst, stallRate: 1000, bursts: []burstPair{{rate: 100_000}}}
	}
	ref.sweep, err = ladder.ReadCSV(filepath.Join(folder, product+".csv"))
	return ref, err
}

// swept returns the published run at a rate of the sweep.
func (r reference) swept(rate int64) ladder.Row {
	for _, row := range r.sweep.Rows {
		if r.measured && row.Offered == rate {
			return row
		}
	}
	return ladder.Row{}
}
