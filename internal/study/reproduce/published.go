package reproduce

import (
	"path/filepath"

	"raftrig/internal/option"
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
	largeBurst       = 10
)

// Products are those that the reference measured.
var Products = []string{"braft", "openraft", "aeron"}

// figures of one published run.
type figures struct {
	Achieved float64 `json:"achieved,omitempty"`
	P50US    float64 `json:"p50_us,omitempty"`
	P99US    float64 `json:"p99_us,omitempty"`
	P9999US  float64 `json:"p99_99_us,omitempty"`
	MaxUS    float64 `json:"max_us,omitempty"`
}

// reference is how one product was measured, and with which results.
type reference struct {
	// options apply to its servers and to every run.
	options []option.Var
	burst   int
	// fixedSize is set if its protocol fixes the request size, and spins if it ran with
	// SPIN_IDLE=1, which implies dedicated threads.
	fixedSize, spins bool
	// inflight is the in-flight cap at a rate; nil leaves the client's default.
	inflight func(rate int64) int64
	// sweepInflight replaces it in the sweep, unless it is 0.
	sweepInflight int64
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
		options: []option.Var{
			option.WORKLOAD.To("compare-exchange"), option.CACHE.To(true), option.PIPELINE.To(4), option.MAX_ENTRIES_SIZE.To(1024),
		},
		fixedSize: true,
		burst:     largeBurst, inflight: func(int64) int64 { return 2000 },
		twiceFrom: 100_000, twiceTo: 160_000, stallRate: 1000,

		closed:      figures{Achieved: 94_560, P50US: 1016, P99US: 1913, P9999US: 2539, MaxUS: 3211},
		agreeClosed: figures{Achieved: 35_473, P50US: 745},
		agreeOpen:   figures{Achieved: 35_451, P50US: 804},
		stall:       figures{Achieved: 1000, MaxUS: 614_000},
		bursts: []burstPair{
			{10_000, figures{P50US: 476, P99US: 534}, figures{P50US: 620, P99US: 918}},
			{100_000, figures{P50US: 1613}, figures{P50US: 1210}},
		},
	},
	"openraft": {
		burst: 1, inflight: func(int64) int64 { return 400 }, stallRate: 1000,

		closed:      figures{Achieved: 69_360, P50US: 1350, P99US: 2932, P9999US: 4427, MaxUS: 5115},
		agreeClosed: figures{Achieved: 27_949, P50US: 986},
		agreeOpen:   figures{Achieved: 27_926, P50US: 1005},
		stall:       figures{Achieved: 999, MaxUS: 532_000},
		bursts:      []burstPair{{100_000, figures{P50US: 1320}, figures{P50US: 1358}}},
	},
	"aeron": {
		options: []option.Var{option.APPOINTED_LEADER.To("1")}, spins: true,
		burst: largeBurst, inflight: func(rate int64) int64 { return max(1000, rate/10) }, stallRate: 200,
		// The reference says that its cap bounded the latency at 640k: 626k/s x 1.4 ms are about 900 requests.
		sweepInflight: 1000,

		closed:      figures{Achieved: 186_755, P50US: 534, P99US: 659, P9999US: 1005, MaxUS: 3241},
		agreeClosed: figures{Achieved: 56_840, P50US: 491},
		agreeOpen:   figures{Achieved: 56_839, P50US: 559},
		stall:       figures{Achieved: 201, MaxUS: 521_000},
		bursts:      []burstPair{{100_000, figures{P50US: 2613, P99US: 13_901}, figures{P50US: 490, P99US: 600}}},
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
