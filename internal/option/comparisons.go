package option

import (
	"slices"
	"strings"
)

// Comparison registers a strategy of internal/study/comparison. The commands of raftrig and of
// bin/sweep, their help, and the options that they accept all follow from it.
type Comparison struct {
	// Name and Help are those of raftrig's command. Without Help, it is not listed.
	Name, Help string
	// Verb and Summary are those of the command of bin/sweep.
	Verb, Summary string
	Scope         Scope
	// Plan is the default NAME. Without a name, it cannot resume.
	Plan string
	// Formats are the values of FORMAT, the default first. Without them it writes text or JSON.
	Formats []string
	// Flags are pairs of a flag of bin/sweep and the option that sets it; the last flag
	// wins. A boolean option adds the flag as it is written here.
	Flags []string
	// Reads are further options that not every comparison reads.
	Reads []string
	// Refuses are options of a run or its cluster that it sets itself.
	Refuses []string
}

// Scope says what a comparison runs on.
type Scope int

const (
	// RunningCluster is one product's cluster that is up.
	RunningCluster Scope = iota
	// AnyCluster is that cluster if it is up, and otherwise a fresh one.
	AnyCluster
	// FreshClusters are those of one product, with the user's load.
	FreshClusters
	// AllProducts are fresh clusters of PRODUCTS, with libraries on the common front end.
	AllProducts
	// OwnProducts is like AllProducts, with its own default products and their native front ends.
	OwnProducts
)

// Comparisons lists them all.
var Comparisons = []*Comparison{{
	Name: "sweep", Help: "run a rate sweep; resumable",
	Verb: "run", Summary: "run a rate sweep",
	Scope: RunningCluster, Plan: "sweep", Reads: on("OUT"),
	Flags: on("rates", "RATES", "repeats", "REPEATS", "seed", "SEED"),
}, {
	Name: "edge", Help: "find and confirm the edge of the comfort zone",
	Verb: "edge", Summary: "search for the edge of the comfort zone",
	Scope: RunningCluster, Reads: on("OUT"),
	Flags: on("start", "START", "max", "MAX_RATE", "resolution", "RESOLUTION", "repeats", "REPEATS", "runs", "RUNS", "window", "WINDOW"),
}, {
	Name: "ab", Help: "test whether build B is faster than build A",
	Verb: "ab", Summary: "test whether build B is faster than build A",
	Scope: FreshClusters, Plan: "ab", Formats: on("md", "text", "json"), Reads: on("MODE", "RATE", "THREADS", "SEED", "HDR_OUT", "OUT"),
	Flags: on("a", "A", "b", "B", "pairs", "PAIRS"),
}, {
	Name: "inject", // the command faults runs it in namespaces of its own
	Verb: "inject", Summary: "repeat a fault script and report the cost of each fault",
	Scope: AnyCluster, Plan: "faults", Reads: on("OUT"),
	Flags: on("rate", "RATE", "repeats", "REPEATS", "seed", "SEED", "fail-on", "FAIL_ON",
		"limit", "TIME_LIMIT", "rounds", "ROUNDS", "fault-limit", "FAULT_LIMIT", "only", "ONLY", "reduce", "REDUCE",
		"keep-going", "KEEP_GOING", "parallel", "PARALLEL_ROUNDS"),
}, {
	Name: "compare", Help: "compare the products' latency and throughput ceiling at a distance, in a minute each",
	Verb: "survey", Summary: "measure latency at two loads, and the throughput ceiling",
	Scope: AllProducts, Plan: "compare", Formats: on("text", "md", "json"),
	Flags:   on("rate", "RATE", "window", "WINDOW", "only", "ONLY", "repeats", "REPEATS"),
	Refuses: on("WARMUP", "MEASURE", "ARRIVAL", "FAULTS", "SLO"),
}, {
	Name: "choose", Help: "find and confirm each product's maximum rate within an SLO",
	Verb: "choose", Summary: "find each product's maximum throughput within -slo 'p99<5ms'",
	Scope: AllProducts, Plan: "choose", Formats: on("text", "md", "json"),
	Flags:   on("turns 8", "QUICK", "long", "LONG", "slo", "SLO", "turns", "TURNS", "confirm", "CONFIRM", "window", "WINDOW", "limit", "TIME_LIMIT", "only", "ONLY"),
	Refuses: on("WARMUP", "MEASURE"),
}, {
	Name: "operations", Help: "compare node replacement, restarts and a load spike with a large state",
	Verb: "operations", Summary: "compare node replacement, restarts and a load spike",
	Scope: AllProducts, Plan: "operations", Formats: on("text", "md", "csv", "json"),
	Flags:   on("state", "STATE", "size", "SIZE", "rate", "RATE", "only", "ONLY", "figures", "FIGURES", "format json", "JSON"),
	Refuses: on("FAULTS", "KEYS", "PRELOAD", "SPARES"),
}, {
	Name: "reproduce", Help: "repeat the reference harness's study and compare with its published results",
	Verb: "reproduce", Summary: "repeat the reference harness's study",
	Scope: OwnProducts, Plan: "reproduce", Formats: on("text", "md", "json"),
	Flags:   on("scale", "SCALE", "points", "POINTS", "only", "ONLY"),
	Refuses: on("BURST", "FAULTS"),
}}

// ComparisonNamed returns the comparison that is this command of raftrig, or nil.
func ComparisonNamed(name string) *Comparison {
	if i := slices.IndexFunc(Comparisons, func(c *Comparison) bool { return c.Name == name }); i >= 0 {
		return Comparisons[i]
	}
	return nil
}

// QuickSuffix ends the name of a plan with QUICK, so that it shares no file with the full one.
const QuickSuffix = "-quick"

// Several reports whether it compares products, and is therefore a command of the root.
func (c *Comparison) Several() bool { return c.Scope == AllProducts || c.Scope == OwnProducts }

// pairs returns Flags, after those that all comparisons have.
func (c *Comparison) pairs() []string {
	pairs := on("pause", "PAUSE", "settle", "SETTLE", "name", "NAME", "quick", "QUICK")
	if c.Formats != nil {
		pairs = append(pairs, "format", "FORMAT")
	}
	return append(pairs, c.Flags...)
}

// Takes reports whether an option is the comparison's own, and not one of its runs.
func (c *Comparison) Takes(name string) bool {
	return slices.Contains(c.pairs(), name) || name == "PRODUCTS" && c.Several()
}

// Args returns the flags of bin/sweep for the options that have a value.
func (c *Comparison) Args(value func(name string) string) (args []string, err error) {
	for pair := range slices.Chunk(c.pairs(), 2) {
		o, v := Lookup(pair[1]), value(pair[1])
		if !o.IsBoolean() && v != "" {
			args = append(args, "-"+pair[0], v)
		} else if v, err = o.Parse(strings.TrimSpace(v)); err != nil {
			return nil, err
		} else if v == "1" {
			args = append(args, strings.Fields("-"+pair[0])...)
		}
	}
	return args, nil
}

// comparing returns the names of the comparisons for which keep is true, and then others.
func comparing(keep func(*Comparison) bool, others ...string) (names []string) {
	for _, c := range Comparisons {
		if keep(c) {
			names = append(names, c.Name)
		}
	}
	return append(names, others...)
}

// readers returns the comparisons that read an option, and then other commands that do.
func readers(name string, others ...string) []string {
	return comparing(func(c *Comparison) bool { return c.Takes(name) || slices.Contains(c.Reads, name) }, others...)
}

// comparisonCommands lists the comparisons of the root, or those of a product.
func comparisonCommands(root bool) (commands []Command) {
	for _, c := range Comparisons {
		if c.Help != "" && c.Several() == root {
			commands = append(commands, Command{c.Name, c.Help})
		}
	}
	return commands
}

// knobCommands are the commands of the knobs that not every run reads.
var knobCommands = map[string][]string{
	"MODE":    readers("MODE", "client", "power", "calibrate"),
	"RATE":    readers("RATE", "predict", "client", "diagnose", "stall", "faults", "power", "figures", "calibrate"),
	"THREADS": readers("THREADS", "predict", "client", "agree", "stall", "power", "calibrate", "java-client"),
	"SEED":    readers("SEED", "client", "faults", "power", "calibrate"),
	"HDR_OUT": readers("HDR_OUT", "client", "power", "calibrate"),
	"OUT":     readers("OUT", "client", "diagnose", "agree", "stall", "faults", "power", "calibrate", "verify", "pull", "timeline"),
	"SIZE":    with(loading, "java-client", "diagnose"),
	"MEASURE": with(loading, "diagnose"),
	"INSPECT": with(loading, "verify"),
	"FOREIGN": with(loading, "status", "cleanup", "diagnose"),
}

// Plans are commands that make several runs.
var Plans = &Group{Title: "Sweeps and comparisons", PerCall: true, Options: []Option{
	{Name: "PRODUCTS", Type: Text, Commands: readers("PRODUCTS", "predict", "recheck", "faults", "power", "figures", "build", "clean", "doctor"),
		Help: "product names, or folders such as ../mystore, with commas; by default all"},
	{Name: "NAME", Type: Text, Commands: readers("NAME", "faults"), Help: "name of the plan and its files; the same command with the same name resumes it"},
	{Name: "REPEATS", Type: Number, Commands: readers("REPEATS", "client", "faults", "figures", "calibrate"), Help: "number of runs of each load; by default 3 per rate with sweep, 2 at the final rates with edge, 5 with faults, and 1 with client and compare"},
	{Name: "RATES", Type: Text, Commands: readers("RATES"), Help: "offered rates of the sweep in requests per second, such as 10k,25k,50k"},
	{Name: "PAUSE", Type: Duration, Default: "2s", Commands: planning, Help: "idle time between two runs"},
	{Name: "SETTLE", Type: Duration, Default: "30s", Commands: planning, Help: "time allowed before each run for all nodes to catch up"},
	{Name: "FORMAT", Type: choice("text", "md", "json", "csv"), Commands: Results,
		Help: "output format; with json, the standard output has only the result, as one document per command"},
	{Name: "QUICK", Type: Boolean, Commands: readers("QUICK", "faults", "power", "recheck", "calm", "figures"),
		Help: "answer in minutes, from fewer and shorter runs, and say what was left out; options that you give still apply"},
	{Name: "STATE", Type: Text, Default: "256M", Commands: readers("STATE"), Help: "size in bytes of the state that is preloaded before each operation"},
	{Name: "SCALE", Type: Fraction, Default: "1", Commands: readers("SCALE"), Help: "factor for the reference harness's rates, from 0.001 to 1"},
	{Name: "POINTS", Type: Number, Commands: readers("POINTS"), Help: "number of rates in each sweep, evenly picked from the published ones; by default all"},
	{Name: "TURNS", Type: Number, Commands: readers("TURNS", "figures"), Help: "number of short runs per product that search for a candidate rate; by default 24, or up to 8 with QUICK, or 12 with figures"},
	{Name: "CONFIRM", Type: Number, Default: "5", Commands: readers("CONFIRM", "figures"), Help: "number of runs that must confirm the rate; QUICK lowers the default to 3"},
	{Name: "WINDOW", Type: Duration, Default: "30s", Commands: readers("WINDOW", "figures"), Help: "measurement window of a confirmation run, or of a latency run of compare"},
	{Name: "TIME_LIMIT", Type: Duration, Commands: readers("TIME_LIMIT", "figures", "faults"), Help: "time limit per product; by default none, or 2m45s for choose with QUICK, or 10m for FAULTS=random without another limit"},
	{Name: "ONLY", Type: Text, Commands: readers("ONLY", "figures", "recheck", "faults"), Help: "parts to measure, or kinds of faults for FAULTS=random, with commas; the command's page lists them"},
	{Name: "LONG", Type: Boolean, Commands: readers("LONG", "figures"), Help: "measure ten minutes of steady state per product; figures adds the fault matrix"},
	{Name: "FIGURES", Type: Path, Commands: readers("FIGURES", "faults"), Help: "folder in which to keep the records for publication"},
	{Name: "START", Type: Rate, Commands: readers("START"), Help: "first rate of the search; by default the throughput of a closed-loop run"},
	{Name: "MAX_RATE", Type: Rate, Commands: readers("MAX_RATE"), Help: "highest rate that the search may try; by default 10M"},
	{Name: "RESOLUTION", Type: Fraction, Default: "0.05", Commands: readers("RESOLUTION"), Help: "largest gap between the passing and the failing rate, as a fraction; the bisection ends below it"},
	{Name: "RUNS", Type: Number, Commands: readers("RUNS", "calm"), Help: "number of runs; edge makes at most this many search runs (10), and calm exactly this many (20)"},
	{Name: "A", Type: side, Commands: readers("A"), Help: "the baseline: a library version, a source folder, server flags, stock or tuned; by default the current build"},
	{Name: "B", Type: side, Commands: readers("B"), Help: "the side that is compared with A; it accepts the same values"},
	{Name: "PAIRS", Type: Number, Default: "16", Commands: readers("PAIRS"), Help: "number of pairs of runs, each with one run per side; at least 7; QUICK lowers the default to 12"},
	{Name: "MS", Type: Number, Default: "500", Commands: on("stall"), Help: "time for which the leader is paused, in milliseconds"},
	{Name: "ROUNDS", Type: Number, Commands: readers("ROUNDS", "power", "faults"), Help: "number of simulated power failures, by default 5; with FAULTS=random, the number of rounds that ends the search"},
	{Name: "FAULT_LIMIT", Type: Number, Commands: readers("FAULT_LIMIT", "faults"), Help: "with FAULTS=random, the number of effective faults that ends the search"},
	{Name: "REDUCE", Type: Duration, Default: "5m", Commands: readers("REDUCE", "faults"), Help: "with FAULTS=random, the time for reducing and repeating the script of a violation; 0 skips that"},
	{Name: "KEEP_GOING", Type: Boolean, Commands: readers("KEEP_GOING", "faults"), Help: "with FAULTS=random, continue past violations, and list the distinct ones at the end"},
	{Name: "PARALLEL_ROUNDS", Type: Text, Commands: readers("PARALLEL_ROUNDS", "faults"),
		Help: "with FAULTS=random, the number of rounds at once, or auto to follow the host's load; by default auto for built-in products on local nodes, and otherwise 1"},
	{Name: "FAIL_ON", Type: Text, Commands: readers("FAIL_ON", "faults"),
		Help: "properties whose violation ends the command, with commas: safety, liveness, or single ones such as history or watches:unique; a search and UNTIMED=1 default to all; other violations are only reported, but lost writes never pass"},
}}
