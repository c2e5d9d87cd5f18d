package loadgen

import (
	"cmp"
	"fmt"
	"time"

	"raftrig/internal/results/limit"
	"raftrig/internal/text/about"
	"raftrig/internal/workload"
	"raftrig/record"
)

// Mode is what decides when the next request goes out.
type Mode uint8

const (
	// Closed: a reply does. The number outstanding is fixed.
	Closed Mode = iota
	// Open: the clock does. The offered rate is fixed.
	Open
)

func (m Mode) String() string { return [...]string{record.ClosedLoop, record.OpenLoop}[m] }

// Arrival is how the instants of open mode lie in time.
type Arrival uint8

const (
	// Uniform: equal gaps.
	Uniform Arrival = iota
	// Poisson: exponential gaps of the same mean.
	Poisson
)

func (a Arrival) String() string { return [...]string{"uniform", "poisson"}[a] }

// Pace is how a lane waits.
type Pace uint8

const (
	// Park: it blocks until I/O is ready or shortly before the next instant.
	Park Pace = iota
	// Spin: it polls without a pause; it wants a core of its own.
	Spin
)

func (p Pace) String() string { return [...]string{"park", "spin"}[p] }

// KeyDist is how often each key is used.
type KeyDist uint8

const (
	// UniformKeys: all alike.
	UniformKeys KeyDist = iota
	// Zipf: key k in proportion to 1/(k+1)^1.01.
	Zipf
)

func (d KeyDist) String() string { return [...]string{"uniform", "zipf"}[d] }

// History is how much a run notes of what it did.
type History uint8

const (
	// SomeHistory is of as many keys as can be checked in a few seconds.
	SomeHistory History = iota
	// WholeHistory is of all keys, as long as there is memory for them.
	WholeHistory
	// NoHistory leaves a run without proof.
	NoHistory
)

func (h History) String() string { return [...]string{"auto", "all", "0"}[h] }

// Bounds of the knobs; they keep arithmetic and memory within sane limits.
const (
	MaxRate     = record.MaxRate
	MaxSlots    = 1 << 20
	MaxLanes    = limit.MaxLanes
	MaxSize     = 1 << 20
	MaxDuration = 24 * time.Hour
)

// Config is what a run is asked to do.
type Config struct {
	Mode Mode
	// Threads is the number of chains of closed mode.
	Threads int
	// Rate is the offered rate of open mode in requests a second.
	Rate int64
	// Change makes the rate ramp or spike; nil for a constant rate.
	Change *RateChange
	// Burst is how many requests share an instant in open mode.
	Burst   int
	Arrival Arrival
	// MaxInflight caps the unanswered requests of open mode.
	MaxInflight int
	Warmup      time.Duration
	// SpareWarmup is the part of Warmup that [Rig.EndWarmup] may cut off.
	SpareWarmup  time.Duration `json:",omitempty"`
	Measure      time.Duration
	DrainTimeout time.Duration
	Pace         Pace
	// Workload is "kubernetes", or empty for plain reads and writes.
	Workload string `json:",omitempty"`
	// Size of a request's payload in bytes. With a mix of Sizes it is the largest one.
	Size  int
	Sizes *record.SizeMix `json:",omitempty"`
	// Lanes share the schedule, the slots and the connections.
	Lanes int
	// Clients is how many processes share the lanes, as many each, and Client which of
	// them this is, from 0. 0 Clients are one.
	Clients, Client int
	// Conns is how many connections to the leader there are, over which requests
	// are spread evenly, unless each can have its own; 0 leaves it to the product's
	// client.
	Conns int
	// Keys is how many different keys are written, in turn; 0 where the
	// product's requests have none.
	Keys    int64
	KeyDist KeyDist
	// Groups is the number of Raft groups, and 0 for one. The first ActiveGroups of them get the load; 0 for all.
	Groups, ActiveGroups int `json:",omitempty"`
	// Reads is the share of requests that read, from 0 to 1.
	Reads float64
	// Consistency that reads ask for.
	Consistency Consistency
	History     History
	// StrictReads has reads judged as linearizable, whatever their Consistency promises.
	StrictReads bool `json:",omitempty"`
	// ReadFrom and Readers are those of the lanes' Wiring.
	ReadFrom ReadFrom
	Readers  Readers
	// First is the number of the first write. Those of runs on one cluster do not
	// meet.
	First uint64
	// Foreign says that the cluster is somebody else's, and may be written to.
	Foreign bool
	// Preload says that every key is written before the run, and Preloaded that this is done.
	Preload, Preloaded bool
	// Seed of the Poisson arrivals.
	Seed uint64
	// Endings has an open run keep how each request ended (Result.Endings).
	Endings bool
}

// knobs returns the configuration as a record has it, without what does not apply to the run.
func (c Config) knobs() record.Knobs {
	k := record.Knobs{
		Mode: c.Mode.String(), WarmupS: c.Warmup.Seconds(), MeasureS: c.Measure.Seconds(),
		DrainTimeoutS: c.DrainTimeout.Seconds(), Pace: c.Pace.String(), Size: c.Size, SizeMix: c.Sizes.String(),
		Lanes: c.Lanes, Clients: c.Clients, Conns: c.Conns, Keys: c.Keys, KeyDist: c.KeyDist.String(), Reads: c.Reads, Seed: c.Seed,
		History: c.History.String(), Workload: c.Workload,
	}
	if c.Mode == Open {
		k.Rate, k.RampTo, k.Burst, k.Arrival, k.MaxInflight = c.Rate, c.change().RampTo, c.Burst, c.Arrival.String(), c.MaxInflight
	} else {
		k.Threads = c.Threads
	}
	if c.StrictReads { // the probe reads even if the lanes do not
		k.Consistency, k.CheckReads = c.Consistency.String(), Linearizable.String()
	}
	if c.Reads > 0 {
		k.Consistency = c.Consistency.String()
		if c.ReadFrom != FromLeader {
			k.ReadFrom = c.ReadFrom.String()
		}
	}
	return k
}

// A UsageError is a setting that cannot be run; programs exit with 2.
type UsageError struct{ msg string }

func (e *UsageError) Error() string { return e.msg }

// Usagef makes a UsageError.
func Usagef(format string, args ...any) error {
	return about.Quoting(&UsageError{fmt.Sprintf(format, args...)}, args)
}

// DefaultKeys is how many different keys are written unless told otherwise.
const DefaultKeys = workload.PlainKeys

// mostKeys of values of so many bytes are bytes together: every node holds them in
// memory, and its snapshots once or twice more.
func mostKeys(size, bytes int) int64 {
	return int64(bytes / (size + 64)) // a key, and its place in a map
}

// FitKeys gives as many of the default number of keys as 64 MiB of values have.
func FitKeys(size int) int64 { return min(DefaultKeys, mostKeys(size, 64<<20)) }

// DefaultMaxInflight is the in-flight cap where none is asked for: what falls due in
// 2 s, so that a system may stand still for one of them, and 1000 at least. limit,
// when it is not 0, and 256 MiB of payloads bound it; it is never less than a burst.
func DefaultMaxInflight(rate int64, burst, size, limit int) int {
	n := int(min(max(1000, 2*rate), MaxSlots, 256<<20/int64(size+1)))
	if limit > 0 {
		n = min(n, limit)
	}
	return max(n, burst)
}

// Validate says what cannot be run, naming the option, the value and what is
// allowed.
func (c Config) Validate() error {
	bound := func(option string, v, lo, hi int64) error {
		if v < lo || v > hi {
			return about.Option(option, Usagef("%s=%d: expected %d to %d", option, v, lo, hi))
		}
		return nil
	}
	window := func(option string, d, lo time.Duration) error {
		if d < lo || d > MaxDuration {
			return about.Option(option, Usagef("%s=%v: expected %v to %v", option, d, lo, MaxDuration))
		}
		return nil
	}
	errs := []error{
		bound("LANES", int64(c.Lanes), 1, MaxLanes),
		c.validateWorkload(),
		c.validateGroups(),
		bound("SIZE", int64(c.Size), 0, MaxSize),
		validateSizes(c.Sizes, c.Size),
		window("WARMUP", c.Warmup, 0),
		window("MEASURE", c.Measure, time.Millisecond),
		window("DRAIN_TIMEOUT", c.DrainTimeout, time.Millisecond),
	}
	switch c.Mode {
	case Closed:
		errs = append(errs, bound("THREADS", int64(c.Threads), 1, MaxSlots))
		if c.Threads >= 1 && c.Lanes > c.Threads {
			errs = append(errs, about.Option("LANES", Usagef("LANES=%d: expected at most THREADS=%d, because each lane requires an outstanding request", c.Lanes, c.Threads)))
		}
	case Open:
		errs = append(errs,
			bound("RATE", c.Rate, 1, MaxRate),
			c.validateChange(),
			bound("BURST", int64(c.Burst), 1, MaxSlots),
			bound("MAX_INFLIGHT", int64(c.MaxInflight), 1, MaxSlots))
		if c.Lanes >= 1 && c.Burst > c.MaxInflight/c.Lanes {
			errs = append(errs, about.Option("BURST", Usagef("BURST=%d: expected at most MAX_INFLIGHT / LANES = %d, because a larger burst is always dropped", c.Burst, c.MaxInflight/c.Lanes)))
		}
	}
	if c.Conns != 0 && (c.Conns < c.Lanes || c.Conns > c.Outstanding()) {
		errs = append(errs, about.Option("CONNS", Usagef("CONNS=%d: expected at least one per lane and at most %d, one per outstanding request", c.Conns, c.Outstanding())))
	}
	if c.Keys > 0 && c.Size >= 0 && c.Size <= MaxSize {
		if most := mostKeys(c.MeanSize(), 1<<30); c.Keys > most {
			errs = append(errs, about.Option("KEYS", Usagef("KEYS=%d: the values must fit in 1 GiB of memory per node, which allows %d keys of %d bytes (KEYS=%d)", c.Keys, most, c.MeanSize(), most)))
		}
	}
	if c.keepsEndings() && cmp.Or(errs...) == nil {
		errs = append(errs, c.validateEndings())
	}
	return cmp.Or(errs...)
}

// Outstanding is how many requests may be, at most: the cap, or the chains.
func (c Config) Outstanding() int {
	if c.Mode == Closed {
		return c.Threads
	}
	return c.MaxInflight
}

// own lanes of this client: those from one number up to another.
func (c Config) own() (from, to int) {
	n := c.Lanes / max(1, c.Clients)
	return c.Client * n, (c.Client + 1) * n
}

// share of one lane in n slots or connections.
func (c Config) share(n, lane int) int {
	share := n / c.Lanes
	if lane < n%c.Lanes {
		share++
	}
	return share
}
