package predict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/internal/results/profile"
	"raftrig/internal/results/rank"
	"raftrig/record"
)

// Workload describes the runs of all fitted products in a stored fit.
type Workload struct {
	Durable string `json:"durable"`
	Profile string `json:"profile"`
	Nodes   int    `json:"nodes"`
	Size    int    `json:"size"`
	Host    string `json:"host"`
	// Modified means that the servers departed from the profile.
	Modified bool `json:"modified,omitempty"`
}

func (w Workload) String() string {
	if w.Modified {
		w.Profile += " with changed settings"
	}
	return fmt.Sprintf("%d nodes, PROFILE=%s, DURABLE=%s, %d B writes, on %s", w.Nodes, w.Profile, w.Durable, w.Size, w.Host)
}

// Setup is what all runs of one product have in common.
type Setup struct {
	Version  string `json:"version,omitempty"`
	Frontend string `json:"frontend"`
	// Client has the options of the client that differ between products or from their defaults.
	Client string `json:"client,omitempty"`
}

// run is what the model needs of a record.
type run struct {
	Point
	product, file, build string
	started              time.Time
	workload             Workload
	setup                Setup
	// table is the same for all runs of all products.
	table string
	// settings may depend on the conditions, but not differ between runs under the same ones.
	settings string
	// threads is 0 in open loop.
	threads      int
	p50MS, p99MS float64
	// overloaded means INVALID because of the load alone.
	valid, overloaded bool
	cold              bool
	step              results.Step
}

// Runs are records to fit or to check a fit with.
type Runs struct {
	all     []run
	ignored map[string]map[string]int // by product and reason
	// Unreadable says what is wrong with each file that is not a record.
	Unreadable []error
}

// Read reads the records in files, folders and *.tar.gz archives.
func Read(paths ...string) (*Runs, error) {
	rs := new(Runs)
	for _, path := range paths {
		err := archive.Records(path, func(name string, r *record.Run, err error) error {
			if err != nil {
				rs.Unreadable = append(rs.Unreadable, err)
			} else {
				rs.add(name, r)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return rs, nil
}

func (rs *Runs) ignore(product, reason string) {
	if rs.ignored == nil {
		rs.ignored = map[string]map[string]int{}
	}
	if rs.ignored[product] == nil {
		rs.ignored[product] = map[string]int{}
	}
	rs.ignored[product][reason]++
}

// unsuitable returns why the model does not describe a run, or "".
func unsuitable(r *record.Run) string {
	c, k := r.Conditions, r.Knobs
	switch {
	case results.Unfinished(r):
		return "interrupted"
	case c == nil && !r.Cluster.Emulated && (r.Floor() > 0 || cmp.Or(r.Cluster.Topology, "local") != "local"):
		return "measured on a real fleet, whose one distance cannot determine a formula"
	case c == nil:
		return "no emulated conditions"
	case len(c.RTTUS) > 1 || len(c.SyncUS) > 1 || c.Zones > 0 && c.Zones < len(r.Cluster.Nodes) || len(c.ZoneNames()) < len(c.NodeZones) ||
		c.JitterUS > 0 || c.Loss > 0 || c.BitsPerS > 0 || c.Disk != nil || c.ClientAt > 0:
		return "conditions other than one RTT and SYNC_LATENCY"
	case r.Script != "" || k.RampTo > 0:
		return "faults or a ramp"
	case r.Cluster.NonVoters() != nil:
		return "non-voters"
	case r.Variations() != nil:
		return strings.Join(r.Variations(), " ")
	case r.Grouped():
		return "RAFT_GROUPS"
	case k.SizeMix != "":
		return "a mix of sizes"
	case k.Reads > 0:
		return "reads"
	case k.Mode == record.OpenLoop && (k.Arrival != "poisson" || k.Burst > 1):
		return "no Poisson arrivals"
	}
	return ""
}

func (rs *Runs) add(file string, r *record.Run) {
	if why := unsuitable(r); why != "" {
		rs.ignore(r.Product, why)
		return
	}
	id := r.Identity()
	x := run{
		product: r.Product, file: file, build: r.Environment.Commit, started: r.Started, valid: r.Verdict.Valid, cold: r.Cold() != "",
		workload: Workload{r.Cluster.Durable, id.Profile(), len(r.Cluster.Nodes), r.Knobs.Size, hostOf(r), profile.Departures(r.Cluster) != nil},
		setup:    Setup{id["version"], id.Frontend(), clientOf(r.Knobs)},
		table:    fmt.Sprint(rank.Key(id.In(rank.SameTable), "topology"), r.Conditions.Model),
		settings: rank.Key(id.In(rank.SameMedian&^rank.SameChart), "arrival", "burst"), // closed loops have neither
	}
	if x.workload.Nodes > 1 {
		x.RTTMS = float64(r.Conditions.RTT(1, 2)) / 1e6
	}
	if r.Cluster.Durable == record.Synced {
		x.SyncMS = float64(r.Conditions.Sync(1)) / 1e6
	}
	x.overloaded = !x.valid && !slices.ContainsFunc(r.Verdict.Reasons, func(r record.Reason) bool { return !record.ByLoad(r.Code) })
	if r.Knobs.Mode == record.OpenLoop {
		x.Rate = float64(r.Knobs.Rate)
		for rank, to := range map[float64]*float64{50: &x.p50MS, 99: &x.p99MS} {
			if v := results.Latency(rank, r); v.Bound != results.AtLeast && x.valid {
				*to = v.Median() / 1e3
			}
		}
	} else {
		x.threads, x.step = r.Knobs.Threads, results.StepOf(r)
	}
	rs.all = append(rs.all, x)
}

func hostOf(r *record.Run) string {
	e := r.Environment
	return fmt.Sprintf("%d cores of %s", cmp.Or(e.CoresAllowed, e.Cores), cmp.Or(e.CPU, "an unknown CPU"))
}

func clientOf(k record.Knobs) string {
	var options []string
	if k.Keys > 0 {
		options = append(options, fmt.Sprintf("KEYS=%d KEY_DIST=%s", k.Keys, k.KeyDist))
	}
	// The default is one connection per lane, or per outstanding request.
	if k.Conns > 0 && !slices.Contains([]int{k.Lanes, k.Threads, k.MaxInflight}, k.Conns) {
		options = append(options, fmt.Sprint("CONNS=", k.Conns))
	}
	if k.Clients > 1 {
		options = append(options, fmt.Sprint("CLIENTS=", k.Clients))
	}
	if k.Preload {
		options = append(options, "PRELOAD=1")
	}
	return strings.Join(options, " ")
}

// commonest returns the key of the most VALID runs, and among equals that of the newest.
func commonest[K comparable](runs []run, key func(run) K) K {
	counts := map[K]int{}
	for _, r := range runs {
		if r.valid {
			counts[key(r)]++
		}
	}
	return key(slices.MaxFunc(runs, func(a, b run) int {
		return cmp.Or(cmp.Compare(counts[key(a)], counts[key(b)]), a.started.Compare(b.started))
	}))
}

// products lists the built-in ones in their order, and then the others.
func (rs *Runs) products() []string {
	found := slices.AppendSeq(results.Map(rs.all, func(r run) string { return r.product }), maps.Keys(rs.ignored))
	slices.Sort(found)
	builtIn := catalog.Names(func(p catalog.Product) bool { return slices.Contains(found, p.Name) })
	others := results.Where(slices.Compact(found), func(name string) bool { return !slices.Contains(builtIn, name) })
	return append(builtIn, others...)
}

// of returns a product's runs that can be combined, and counts the others by reason. A zero
// setup selects the commonest. Cold runs count only if no warm one is VALID.
func (rs *Runs) of(product string, w Workload, s Setup) (runs []run, ignored map[string]int) {
	ignored = map[string]int{}
	maps.Copy(ignored, rs.ignored[product])
	drop := func(reason string, unlike func(run) bool) {
		before := len(runs)
		if runs = slices.DeleteFunc(runs, unlike); len(runs) < before {
			ignored[reason] += before - len(runs)
		}
	}
	runs = slices.DeleteFunc(slices.Clone(rs.all), func(r run) bool { return r.product != product })
	table := ""
	if described := results.Where(rs.all, func(r run) bool { return r.workload == w }); len(described) > 0 {
		table = commonest(described, func(r run) string { return r.table })
	}
	drop("another durability, profile, size or host", func(r run) bool { return r.workload != w || r.table != table })
	if slices.ContainsFunc(runs, func(r run) bool { return r.valid && !r.cold }) {
		drop("a cold JVM", func(r run) bool { return r.cold })
	}
	if s == (Setup{}) && len(runs) > 0 {
		s = commonest(runs, func(r run) Setup { return r.setup })
	}
	drop("another version, front end or client", func(r run) bool { return r.setup != s })
	settings := map[Point]string{}
	for _, same := range groups(runs, run.conditions) {
		settings[same[0].conditions()] = commonest(same, func(r run) string { return r.settings })
	}
	drop("other server settings", func(r run) bool { return r.settings != settings[r.conditions()] })
	return runs, ignored
}

// groups divides runs by a point, in the order of the points.
func groups(runs []run, key func(run) Point) [][]run {
	return slices.SortedFunc(slices.Values(rank.GroupBy(runs, key)), func(a, b []run) int { return key(a[0]).compare(key(b[0])) })
}
