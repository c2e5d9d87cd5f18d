package option

import "slices"

// Comparison registers a command of internal/study/commands. Its help and the options that it
// accepts follow from this entry, and from the rows that name it in their Commands.
type Comparison struct {
	Name, Help string
	Scope      Scope
	// Formats are the values of FORMAT, the default first. Without them it ignores one that it lacks.
	Formats []string
	// Own are options of a run that it reads itself, instead of passing them to its runs.
	Own []string
	// Refuses are options of a run or its cluster that it sets itself. Instead ends their error.
	Refuses []string
	Instead string
	// WithRates are options of a run that it accepts only together with RATES.
	WithRates []string
}

// Scope says what a comparison runs on.
type Scope int

const (
	// RunningCluster is one product's cluster that is up.
	RunningCluster Scope = iota
	// FreshClusters are those of one product, with the user's load.
	FreshClusters
	// AllProducts are fresh clusters of PRODUCTS, with libraries on the common front end.
	AllProducts
	// OwnProducts is like AllProducts, with its own default products and their native front ends.
	OwnProducts
)

// Comparisons lists them all.
var Comparisons = []*Comparison{{
	Name: "sweep", Help: "measure latency at each of the RATES that you list, on the cluster that is up",
	Scope: RunningCluster,
}, {
	Name: "edge", Help: "find the rate at which latency degrades, on the cluster that is up; needs no SLO",
	Scope: RunningCluster,
}, {
	Name: "ab", Help: "test whether build B is faster than build A",
	Scope: FreshClusters, Formats: on("md", "text", "json"),
}, {
	Name: "tune", Help: "find the best settings for a load, and confirm their gain",
	Scope: FreshClusters, Formats: on("text", "md", "json"),
	Own: on("FAULTS"),
}, {
	Name: "compare", Help: "compare the products' latency and throughput ceiling in a minute each, or their curves at the RATES that you list",
	Scope: AllProducts, Formats: on("text", "md", "json"),
	Own: on("RATE"), Refuses: on("FAULTS"), WithRates: on("WARMUP", "MEASURE", "ARRIVAL", "SLO"), Instead: "RATE and WINDOW change its loads",
}, {
	Name: "choose", Help: "find and confirm each product's highest rate within an SLO, or with RATE what a node needs for that load",
	Scope: AllProducts, Formats: on("text", "md", "json"),
	Own: on("SLO", "RATE"), Refuses: on("WARMUP", "MEASURE"), Instead: "WINDOW sets the length of a confirmation run",
}, {
	Name: "operations", Help: "compare node replacement, restarts and a load spike with a large state",
	Scope: AllProducts, Formats: on("text", "md", "csv", "json"),
	Own: on("RATE", "SIZE"), Refuses: on("FAULTS", "KEYS", "PRELOAD", "SPARES"), Instead: "STATE selects the size of the state",
}, {
	Name: "reproduce", Help: "repeat the reference harness's study and compare with its published results",
	Scope: OwnProducts, Formats: on("text", "md", "json"),
	Refuses: on("BURST", "FAULTS"), Instead: "it follows the reference harness's study",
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
		if c.Several() == root {
			commands = append(commands, Command{c.Name, c.Help})
		}
	}
	return commands
}
