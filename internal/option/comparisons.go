package option

import "slices"

// Comparison registers a strategy of internal/study/comparison. The commands of raftrig and of
// bin/sweep and their help follow from it. The rows of its options name it in their Flags.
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
	Scope: RunningCluster, Plan: "sweep",
}, {
	Name: "edge", Help: "find and confirm the edge of the comfort zone",
	Verb: "edge", Summary: "search for the edge of the comfort zone",
	Scope: RunningCluster,
}, {
	Name: "ab", Help: "test whether build B is faster than build A",
	Verb: "ab", Summary: "test whether build B is faster than build A",
	Scope: FreshClusters, Plan: "ab", Formats: on("md", "text", "json"),
}, {
	Name: "tune", Help: "find the best settings for a load, and confirm their gain",
	Verb: "tune", Summary: "find the best settings for a load",
	Scope: FreshClusters, Plan: "tune", Formats: on("text", "md", "json"),
	Refuses: on("FAULTS"),
}, {
	Name: "inject", // the command faults runs it in namespaces of its own
	Verb: "inject", Summary: "repeat a fault script and report the cost of each fault",
	Scope: AnyCluster, Plan: "faults",
}, {
	Name: "compare", Help: "compare the products' latency and throughput ceiling at a distance, in a minute each",
	Verb: "survey", Summary: "measure latency at two loads, and the throughput ceiling",
	Scope: AllProducts, Plan: "compare", Formats: on("text", "md", "json"),
	Refuses: on("WARMUP", "MEASURE", "ARRIVAL", "FAULTS", "SLO"),
}, {
	Name: "choose", Help: "find and confirm each product's maximum rate within an SLO",
	Verb: "choose", Summary: "find each product's maximum throughput within -slo 'p99<5ms'",
	Scope: AllProducts, Plan: "choose", Formats: on("text", "md", "json"),
	Refuses: on("WARMUP", "MEASURE"),
}, {
	Name: "operations", Help: "compare node replacement, restarts and a load spike with a large state",
	Verb: "operations", Summary: "compare node replacement, restarts and a load spike",
	Scope: AllProducts, Plan: "operations", Formats: on("text", "md", "csv", "json"),
	Refuses: on("FAULTS", "KEYS", "PRELOAD", "SPARES"),
}, {
	Name: "reproduce", Help: "repeat the reference harness's study and compare with its published results",
	Verb: "reproduce", Summary: "repeat the reference harness's study",
	Scope: OwnProducts, Plan: "reproduce", Formats: on("text", "md", "json"),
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

// Takes reports whether an option is the comparison's own, and not one of its runs.
func (c *Comparison) Takes(name string) bool {
	o := Lookup(name)
	return o != nil && o.flagsFor(c.Name) != nil || name == PRODUCTS.name && c.Several()
}

// HasOwnLoad reports whether a command is a comparison that starts clusters of one product for the user's load.
func HasOwnLoad(command string) bool {
	c := ComparisonNamed(command)
	return c != nil && c.Scope == FreshClusters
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

// comparisonCommands lists the comparisons of the root, or those of a product.
func comparisonCommands(root bool) (commands []Command) {
	for _, c := range Comparisons {
		if c.Help != "" && c.Several() == root {
			commands = append(commands, Command{c.Name, c.Help})
		}
	}
	return commands
}
