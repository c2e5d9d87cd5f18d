package option

// Plans are commands that make several runs.
var (
	Plans = &Group{Title: "Sweeps and comparisons", PerCall: true}

	PRODUCTS = Plans.text(Option{Name: "PRODUCTS", Commands: with(ofSeveral, "predict", "recheck", "faults", "power", "figures", "build", "clean", "doctor"),
		Help: "product names, or folders such as ../mystore, with commas; by default all"})
	NAME = Plans.text(Option{Name: "NAME", Commands: with(comparisons, "faults", "client"), LineOnly: true,
		Help: "name of the plan and its files; the same command with the same name resumes it. With client, a label for the run in reports and tables"})
	REPEATS = Plans.number(Option{Name: "REPEATS", Commands: on("sweep", "edge", "compare", "client", "faults", "figures", "calibrate"), OwnWith: on("compare"),
		Help: "number of runs of each load; by default 3 per rate with RATES, 2 at the final rates with edge, 5 with faults, and otherwise 1"})
	RATES = Plans.text(Option{Name: "RATES", Commands: on("sweep", "compare"), OwnWith: on("compare"),
		Help: "offered rates of the sweep in requests per second, such as 10k,25k,50k; with compare, every product is swept"})
	PAUSE = Plans.duration(Option{Name: "PAUSE", Default: "2s", Commands: planning,
		Help: "idle time between two runs"})
	SETTLE = Plans.duration(Option{Name: "SETTLE", Default: "30s", Commands: planning,
		Help: "time allowed before each run for all nodes to catch up"})
	FORMAT = Plans.text(Option{Name: "FORMAT", Type: choice("text", "md", "json", "csv"), Commands: Results, LineOnly: true,
		Help: "output format; md is for the tables of commands that make several runs. With json, the standard output has only the result, as one document per command"})
	QUICK = Plans.boolean(Option{Name: "QUICK", Commands: with(comparisons, "power", "faults", "recheck", "calm", "figures"), LineOnly: true,
		Help: "answer in minutes, from fewer and shorter runs, and say what was left out; options that you give still apply"})
	STATE = Plans.text(Option{Name: "STATE", Default: "256M", Commands: on("operations"),
		Help: "size in bytes of the state that is preloaded before each operation"})
	SCALE = Plans.text(Option{Name: "SCALE", Type: Fraction, Default: "1", Commands: on("choose", "reproduce"), OwnWith: on("choose"),
		Help: "factor for the reference harness's rates, or the largest share of the load that choose with RATE measures; from 0.001 to 1"})
	POINTS = Plans.number(Option{Name: "POINTS", Commands: on("reproduce"),
		Help: "number of rates in each sweep, evenly picked from the published ones; by default all"})
	TURNS = Plans.number(Option{Name: "TURNS", Commands: on("choose", "figures"),
		Help: "number of short runs per product that search for a candidate rate; by default 24, or up to 8 with QUICK, or 12 with figures"})
	CONFIRM = Plans.number(Option{Name: "CONFIRM", Default: "5", Commands: on("choose", "figures"),
		Help: "number of runs that must confirm the rate; QUICK lowers the default to 3"})
	WINDOW = Plans.duration(Option{Name: "WINDOW", Default: "30s", Commands: on("edge", "compare", "choose", "figures"),
		Defaults: []Default{{"10s", on("compare")}, {"", on("edge")}},
		Help:     "measurement window of a confirmation run, of a run of choose with RATE, or of a latency run of compare; QUICK halves it for compare with RATES"})
	TIME_LIMIT = Plans.duration(Option{Name: "TIME_LIMIT", Commands: on("choose", "tune", "figures", "faults"),
		Help: "time limit per product; by default none, or 2m45s for choose with QUICK, or 10m for FAULTS=random without another limit"})
	ONLY = Plans.text(Option{Name: "ONLY", Commands: on("compare", "choose", "operations", "reproduce", "figures", "recheck", "faults"),
		Help: "parts to measure, or kinds of faults for FAULTS=random, with commas; the command's page lists them"})
	LONG = Plans.boolean(Option{Name: "LONG", Commands: on("figures"), LineOnly: true,
		Help: "measure ten minutes of steady state per product; figures adds the fault matrix"})
	FIGURES = Plans.text(Option{Name: "FIGURES", Type: Path, Commands: on("operations", "faults", "figures"),
		Help: "folder in which to keep the records for publication"})
	START = Plans.text(Option{Name: "START", Type: Rate, Commands: on("edge"),
		Help: "first rate of the search; by default the throughput of a closed-loop run"})
	MAX_RATE = Plans.text(Option{Name: "MAX_RATE", Type: Rate, Commands: on("edge"),
		Help: "highest rate that the search may try; by default 10M"})
	RESOLUTION = Plans.text(Option{Name: "RESOLUTION", Type: Fraction, Default: "0.05", Commands: on("edge"),
		Help: "largest gap between the passing and the failing rate, as a fraction; the bisection ends below it"})
	RUNS = Plans.number(Option{Name: "RUNS", Commands: on("edge", "tune", "calm"),
		Help: "number of runs; edge makes at most this many search runs (10), the race of tune at most this many (60, or 28 with QUICK), and calm exactly this many (20)"})
	A = Plans.text(Option{Name: "A", Type: side, Commands: on("ab"),
		Help: "the baseline: a library version, a source folder, server flags or settings, stock or tuned; by default the current build"})
	B = Plans.text(Option{Name: "B", Type: side, Commands: on("ab"),
		Help: "the side that is compared with A; it accepts the same values"})
	PAIRS = Plans.number(Option{Name: "PAIRS", Default: "16", Commands: on("ab", "tune"),
		Help: "number of pairs of runs, each with one run per side; at least 7; QUICK lowers the default to 12, or to 8 with tune"})
	TRY = Plans.text(Option{Name: "TRY", Commands: on("tune"), LineOnly: true,
		Help: "settings to try with their values, such as 'PIPELINE=1,4,16 -max-append=64,512 GOGC=100,400'; by default those that the product declares"})
	GOAL = Plans.text(Option{Name: "GOAL", Commands: on("tune"), LineOnly: true,
		Help: "cost to minimize: cpu or disk"})
	THRESHOLD = Plans.text(Option{Name: "THRESHOLD", Commands: on("ab"), LineOnly: true,
		Help: "tolerated slowdown of B, such as 10%; the exit status is 4 only if a whole confidence interval lies beyond it"})
	MS = Plans.number(Option{Name: "MS", Default: "500", Commands: on("stall"),
		Help: "time for which the leader is paused, in milliseconds"})
	ROUNDS = Plans.number(Option{Name: "ROUNDS", Commands: on("power", "faults"),
		Help: "number of simulated power failures, by default 5; with FAULTS=random, the number of rounds that ends the search"})
	FAULT_LIMIT = Plans.number(Option{Name: "FAULT_LIMIT", Commands: on("faults"),
		Help: "with FAULTS=random, the number of effective faults that ends the search"})
	REDUCE = Plans.duration(Option{Name: "REDUCE", Default: "5m", Commands: on("faults"),
		Help: "with FAULTS=random, the time for reducing and repeating the script of a violation; 0 skips that"})
	KEEP_GOING = Plans.boolean(Option{Name: "KEEP_GOING", Commands: on("faults"),
		Help: "with FAULTS=random, continue past violations, and list the distinct ones at the end"})
	PARALLEL_ROUNDS = Plans.text(Option{Name: "PARALLEL_ROUNDS", Commands: on("faults"),
		Help: "with FAULTS=random, the number of rounds at once, or auto to follow the host's load; by default auto for built-in products on local nodes, and otherwise 1"})
	FAIL_ON = Plans.text(Option{Name: "FAIL_ON", Commands: on("faults"),
		Help: "properties whose violation ends the command, with commas; the groups safety and liveness, or single ones such as history or watches:unique. A search and UNTIMED=1 default to all. A violation of another property is only reported, except that lost writes always fail the command"})
)

// RAFTRIG_REPLAY is set for a product that had finished before faults on several was interrupted.
var RAFTRIG_REPLAY = BoolKey{Named("RAFTRIG_REPLAY")}

// SizesNodes reports whether choose sizes the nodes for a given rate, instead of searching for the highest.
func SizesNodes(s Set) bool { return s.Has(RATE) }

// SearchOptions are those that faults reads only for a search.
var SearchOptions = []Key{TIME_LIMIT, ROUNDS, FAULT_LIMIT, ONLY, REDUCE, KEEP_GOING, PARALLEL_ROUNDS}
