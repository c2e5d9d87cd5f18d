// Package spec describes a run as a typed value: its load, its servers and its conditions.
//
// A strategy builds a [Run] with Go's types, and the runner adjusts it, for example by lengthening the
// warm-up. [Run.Vars] is the only place where it becomes text, both for the programs that make the run
// and for the command lines that are shown to the user. The client writes what it was given into the
// record, from which the run's identity follows.
//
// A Run has only what a command decides. Every other option is inherited from the user, so an option
// needs a field here only once a command sets it.
package spec

import (
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/loadgen"
	"raftrig/record"
)

// Run describes one run. The zero Run is the one that the user's options describe.
type Run struct {
	Load       Load
	Servers    Servers
	Conditions Conditions
}

// Load is what the client does. A field stands for the option of the same name.
type Load struct {
	Mode Value[loadgen.Mode]
	// Threads is the number of outstanding requests of a closed loop.
	Threads Value[int]
	// Rate is the offered rate of an open loop, in requests per second.
	Rate        Value[int64]
	Burst       Value[int]
	Arrival     Value[loadgen.Arrival]
	MaxInflight Value[int64]

	Workload Value[string]
	// Reads is the share of requests that read.
	Reads    Value[float64]
	ReadFrom Value[loadgen.ReadFrom]
	Keys     Value[int64]
	// Size is the payload in bytes.
	Size         Value[int64]
	Preload      Value[bool]
	ActiveGroups Value[int]

	Warmup, Measure, DrainTimeout Value[time.Duration]
	// WarmJIT extends the warm-up until the cluster has settled.
	WarmJIT Value[bool]

	SLO     Value[record.SLO]
	Faults  Value[fault.Script]
	History Value[loadgen.History]
	// Leader is the node that must lead; 0 accepts any.
	Leader            Value[int]
	Degraded, Untimed Value[bool]

	Lanes, Conns Value[int]
	Pace         Value[loadgen.Pace]
	Idle         Value[Idle]
	Seed         Value[uint64]
	// Out is the folder of the record, and HDROut the prefix of the histogram files.
	Out, HDROut Value[string]

	// The client has no option for the following, so they are added to the user's FLAGS.

	// StillWarm says that the cluster's previous run had this load, and was warm.
	StillWarm bool
	// EndMissed ends the run as soon as it cannot meet its SLO.
	EndMissed bool
	// InstantSyncs accepts a disk that syncs implausibly fast, as one in memory does.
	InstantSyncs bool
}

// Servers is how a new cluster is started.
type Servers struct {
	// Nodes is the number of voters, which is the option CLUSTER.
	Nodes, Spares Value[int]
	// Groups is the option RAFT_GROUPS.
	Groups          Value[int]
	Durable         Value[Durability]
	Profile         Value[Profile]
	Frontend        Value[Frontend]
	ElectionTimeout Value[time.Duration]
	SnapshotEvery   Value[int]
	DataDir         Value[string]
	// Settings are options that a product declares or that the user has listed, such as the values that
	// tune tries. Their rows validate them. A field above overrides one of the same name.
	Settings []option.Var
}

// Conditions are the emulated network and disk. They are set up once for a whole command.
type Conditions struct {
	// Preset is the option CONDITIONS.
	Preset Value[string]
}

type (
	// Durability is record.Memory, record.Written or record.Synced.
	Durability string
	// Profile is record.Stock or record.Tuned.
	Profile string
	// Frontend is record.Native or record.Common.
	Frontend string
	// Idle is the policy for the idle CPUs of the client's host.
	Idle string
)

// KernelIdle leaves idle CPUs to the kernel.
const KernelIdle Idle = "kernel"

// OpenLoop returns a load that offers a rate, in requests per second.
func OpenLoop(rate int64) Load { return Load{Mode: Is(loadgen.Open), Rate: Is(rate)} }

// ClosedLoop returns a load that keeps a number of requests outstanding.
func ClosedLoop(threads int) Load { return Load{Mode: Is(loadgen.Closed), Threads: Is(threads)} }

// RecordedPace returns the pacing that a record names. It is cleared for a record that names none.
func RecordedPace(name string) (pace Value[loadgen.Pace]) {
	pace.Clear()
	for _, p := range []loadgen.Pace{loadgen.Park, loadgen.Spin} {
		if p.String() == name {
			pace.Set(p)
		}
	}
	return pace
}

// Equal reports whether a cluster that was started as s is one that other asks for.
func (s Servers) Equal(other Servers) bool { return slices.Equal(s.Vars(), other.Vars()) }

// Vars returns the options that start such servers.
func (s Servers) Vars() []option.Var { return Run{Servers: s}.Vars(option.Set{}) }

// Vars returns the options that ask for the run, given the user's. Of two with one name, the later counts.
// The order is that of the command lines that a random search prints.
func (r Run) Vars(user option.Set) []option.Var {
	l, s := r.Load, r.Servers
	return slices.Concat(
		r.Conditions.Preset.as(option.CONDITIONS),
		s.Settings,
		s.Nodes.as(option.CLUSTER),
		s.Groups.as(option.RAFT_GROUPS),
		s.Durable.as(option.DURABLE),
		s.Spares.as(option.SPARES),
		s.Profile.as(option.PROFILE),
		s.Frontend.as(option.FRONTEND),
		s.DataDir.as(option.DATA_DIR),
		l.flags(user).as(option.FLAGS),
		s.ElectionTimeout.as(option.ELECTION_TIMEOUT),
		l.Mode.as(option.MODE),
		l.Threads.as(option.THREADS),
		l.MaxInflight.as(option.MAX_INFLIGHT),
		l.Rate.as(option.RATE),
		l.Burst.as(option.BURST),
		l.Arrival.as(option.ARRIVAL),
		s.SnapshotEvery.as(option.SNAPSHOT_EVERY),
		l.Workload.as(option.WORKLOAD),
		l.Reads.as(option.READS),
		l.ReadFrom.as(option.READ_FROM),
		l.Keys.as(option.KEYS),
		l.Size.as(option.SIZE),
		l.Preload.as(option.PRELOAD),
		l.ActiveGroups.as(option.ACTIVE_GROUPS),
		l.Untimed.as(option.UNTIMED),
		l.Warmup.as(option.WARMUP),
		l.WarmJIT.as(option.WARM_JIT),
		l.Measure.as(option.MEASURE),
		l.DrainTimeout.as(option.DRAIN_TIMEOUT),
		l.Leader.as(option.LEADER),
		l.Degraded.as(option.DEGRADED),
		l.Lanes.as(option.LANES),
		l.Conns.as(option.CONNS),
		l.Pace.as(option.PACE),
		l.Idle.as(option.IDLE),
		l.Seed.as(option.SEED),
		l.History.as(option.HISTORY),
		l.SLO.as(option.SLO),
		l.Faults.as(option.FAULTS),
		l.Out.as(option.OUT),
		l.HDROut.as(option.HDR_OUT),
	)
}

// flags returns the value of FLAGS, which is inherited unless the load needs a flag.
func (l Load) flags(user option.Set) Value[string] {
	if !l.InstantSyncs && !l.EndMissed && !l.StillWarm {
		return Value[string]{}
	}
	flags := user.Text(option.FLAGS)
	if l.InstantSyncs { // first, so that a limit of the user's overrides it
		flags = "-min-sync 0 " + flags
	}
	if l.EndMissed {
		flags += " -end-missed"
	}
	if l.StillWarm {
		flags += " -still-warm"
	}
	return Is(strings.TrimSpace(flags))
}

// Options returns the run as NAME=value, as if the user had given no option.
func (r Run) Options() []string { return option.Strings(r.Vars(option.Set{})) }

// String returns the options, separated by spaces and without quotes.
func (r Run) String() string { return strings.Join(r.Options(), " ") }

func (l Load) String() string    { return Run{Load: l}.String() }
func (s Servers) String() string { return Run{Servers: s}.String() }
