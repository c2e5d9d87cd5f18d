package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Of diagnoses a run, or a watch without load. It accepts records of every release.
func Of(r *record.Run) *record.Diagnosis { return Against(r, 0, 0) }

// Against is Of for a run of a sweep, in which a clear rise over the usual p50 or p99 of the lighter
// loads is a symptom too. Those are in microseconds, and 0 if unknown.
func Against(r *record.Run, p50US, p99US float64) *record.Diagnosis {
	v := read(r)
	// They include the reads, so only their factor carries over to the writes that the view has.
	all := readLatencyOf(r.Latency)
	v.lighter = readLatency{v.p50 * ratio(p50US/1e6, all.p50), v.p99 * ratio(p99US/1e6, all.p99)}
	if injected := injectedPeriods(r); len(injected) > 0 {
		return v.diagnoseBetween(injected)
	}
	v.derive()
	d, _ := v.diagnose()
	return d
}

// Injected reports whether a run's script injected a fault.
func Injected(r *record.Run) bool { return len(injectedPeriods(r)) > 0 }

// injectedPeriods are those from each step of a script until the cluster was in a steady state again.
func injectedPeriods(r *record.Run) (all []period) {
	for i, f := range r.Faults {
		if f.Status() == record.FaultNotInjected || f.Kind() == record.StepWait {
			continue
		}
		if slices.Contains([]string{record.StepAdd, record.StepRemove, record.StepReplace}, f.Kind()) { // the record does not say who was a member when
			return []period{{0, r.MeasuredS}}
		}
		p := period{f.BegunAtS[0] - r.Knobs.WarmupS, r.MeasuredS}
		ended := f.UndoneAtS != nil || slices.Contains([]string{record.StepTransfer, record.StepCompact, record.StepDefragment, record.StepHeal}, f.Kind())
		// Of steps that overlap, only the last has the time of the steady state.
		if calm := slices.IndexFunc(r.Faults[i:], func(f record.Fault) bool { return f.CalmAtS != nil }); ended && calm >= 0 {
			p.to = max(*r.Faults[i+calm].CalmAtS, cmp.Or(f.UndoneAtS, &f.BegunAtS)[1]) - r.Knobs.WarmupS
		}
		all = append(all, p)
	}
	return all
}

// Slow reports whether a run's usual served request took longer than its floor justifies.
func Slow(r *record.Run) bool { return viewOf(r).slow() }

// BadPeriod returns when a run's requests were slow or failed, in seconds of its window, and false if none were.
func BadPeriod(r *record.Run) (from, to float64, ok bool) {
	p, ok := viewOf(r).badPeriod()
	return p.from, p.to, ok
}

// ShareBehind is the share of a window's seconds in which the system answered, but less than it was offered.
func ShareBehind(r *record.Run) float64 {
	seconds := results.Where(r.Series, func(s record.Second) bool { return s.Phase == "measure" })
	behind := results.Where(seconds, func(s record.Second) bool { return s.OK > 0 && 200*(s.Offered-s.OK) > s.Offered })
	return ratio(float64(len(behind)), float64(len(seconds)))
}

// Stored returns a record's own diagnosis, without the wrong wording of earlier releases.
func Stored(r *record.Run) *record.Diagnosis {
	d := Relabelled(*r.Diagnosis)
	d.Causes = withFoundedBlame(d.Causes, func() *view { return viewOf(r) })
	return d
}

// view is all that the rules know. This file alone reads the record.
type view struct {
	// raftGroups is 0 for one; see raftgroups.go.
	raftGroups, groupElections int

	// apply is APPLY, and busiestShare the share of the requests that the busiest group gets.
	apply, busiestShare float64

	product          string
	existing, synced bool
	settings         map[string]string
	nodes, voters    []int
	leader           int
	before, after    reign
	// interval is the time between readings.
	window, interval float64
	// scraped means that the readings are a monitoring system's.
	scraped bool
	// exactMaxima means that the servers time their longest sync and apply. Others have histograms.
	exactMaxima bool
	signals     map[key]series
	// parts has the signals that are about a part of a node, by name. earlier is what counters held before the window.
	parts                map[string][]part
	earlier              map[key]float64
	missing, unsupported []string
	windowWrites         float64
	windowSettings       string
	// unaddressed are the members of an existing cluster of which the client knows no address.
	unaddressed []int
	// began is in Unix time. aborted means that an error ended the run.
	began   float64
	aborted bool
	// idleSync is what each node's syncs took before the run, or by an older record's total.
	idleSync      map[int]float64
	hosts         []record.HostShare
	cold          string
	events        []record.Event
	emulatedDisks bool
	// limitedBy is limit.Of, with which a closed loop's diagnosis must agree.
	limitedBy string
	load
	// lighter is the usual latency at the lighter loads of a sweep, or zero.
	lighter readLatency
	// totals are known only where runs are compared.
	totals totals

	// focus is the period that lasting causes are sought in: the window, or its slow part.
	focus period
	// floor is the least latency of a write. normal and normalTail are the highest p50 and p99 that are no symptom.
	floor, normal, normalTail float64
	syncs                     map[int]float64
	reigns                    []reign
	stalls                    []interruption
	// step is where a sync or a round trip becomes a cause. A missed SLO lowers it.
	step float64
	// usual is the latency of calm seconds, and late the excess over it that makes a spell.
	usual, late float64
	spells      []spell
	activities  map[*mechanism]activity
	// slowMembers are the followers whose own clients are the ones that wait.
	slowMembers []int
}

// load is what the client did and saw. A watch has only the rate, and the latencies that its servers time.
type load struct {
	loaded, closed, readOnly  bool
	threads, burst            int
	size, largest             float64
	offered, rate, writeShare float64
	// unserved and capped are shares of the offered requests; the latter were dropped at MAX_INFLIGHT.
	unserved, capped      float64
	p50, mean, p99, worst float64
	// outpaced means that most seconds of an open loop answered less than they were offered.
	outpaced bool
	// fewForP50 and fewForP99 mean that the summary withholds that percentile, so no text may state it.
	fewForP50, fewForP99 bool
	// silence is the longest time in which requests were due and none was served.
	silence, silenceAt float64
	seconds            []second
	// stages are those of the median, and tailTimes those of p99.
	stages, tailTimes map[string]float64
	types             []requestType
	// sloMissed names the bounds that were missed, and sloLimit is the lowest latency among them.
	sloMissed string
	sloLimit  float64
	// reads has their latency by the node that served them, and that of all under 0.
	reads map[int]readLatency
	// lag is the mean time by which requests were sent late, unless the servers held them back.
	lag, usualLag, away, longestAway float64
	clientBusy, clientAdvice         string
}

// second is one of the window, from at. In a watch it lasts one interval, and ok is per second.
type second struct {
	at, ok, failed, p50, mean, p99, worst, lag float64
	// node received the slowest write of a watch.
	node int
}

type key struct {
	name       string
	node, peer int
}

// part is the signal of a request type, a stream or the like, over the window.
type part struct {
	series
	node int
	of   string
}

// partLike returns another signal of the same part and node.
func (v *view) partLike(p part, name string) series {
	for _, o := range v.parts[name] {
		if o.node == p.node && o.of == p.of {
			return o.series
		}
	}
	return series{}
}

func viewOf(r *record.Run) *view {
	v := read(r)
	v.derive()
	return v
}

func read(r *record.Run) *view {
	c := r.Cluster
	v := &view{
		product: r.Product, existing: c.Existing(), voters: c.Voters(), window: max(r.MeasuredS, 1e-3), hosts: r.Hosts, cold: r.Cold(),
		synced: c.Durable != record.Memory && c.Durable != record.Written,
		before: reign{0, c.LeaderBefore, float64(c.TermBefore)}, after: reign{r.MeasuredS, c.LeaderAfter, float64(c.TermAfter)},
		settings: map[string]string{}, signals: map[key]series{}, parts: map[string][]part{}, earlier: map[key]float64{}, idleSync: map[int]float64{}, load: loadOf(r),
		interval: 1, activities: map[*mechanism]activity{}, began: float64(r.Started.Unix()), aborted: r.Rig.Fault != "",
		exactMaxima: r.Frontend() == record.Common, limitedBy: limit.Of(r),
	}
	v.apply, v.busiestShare = c.Apply().Seconds(), limit.BusiestGroupShare(r.Knobs)
	if v.raftGroups = r.Knobs.Groups; r.Grouped() && len(v.voters) > 0 {
		v.before, v.after = reign{0, v.voters[0], 0}, reign{r.MeasuredS, v.voters[0], 0}
		if r.Groups != nil && len(r.Faults) == 0 { // faults are meant to cause them
			v.groupElections = r.Groups.Elections
		}
	}
	if o := r.Observed; o != nil {
		v.missing, v.windowWrites, v.windowSettings = o.Missing, float64(o.WindowWrites), o.WindowSettings
		v.unsupported, v.interval = o.Unsupported, max(1, o.IntervalS)
		v.scraped = o.IntervalS > 0
		for _, s := range o.Signals {
			switch k := (key{s.Name, s.Node, s.Peer}); {
			case len(s.AtS) != len(s.Values) || !slices.IsSorted(s.AtS):
			case s.Of != "":
				v.parts[s.Name] = append(v.parts[s.Name], part{series{s.AtS, s.Values}, s.Node, s.Of})
			default:
				v.signals[k], v.earlier[k] = series{s.AtS, s.Values}, s.Before
			}
		}
	}
	// Older records have no other round trips than those that a probe has measured.
	var probed record.Conditions
	if r.Observed == nil && r.Conditions != nil {
		probed.RTTUS = r.Conditions.MeasuredRTTUS
	}
	for _, n := range c.All() {
		v.addNode(r, n, probed)
	}
	if e := r.Emulation; e != nil {
		for i, s := range e.Syncs {
			if s.Count > 0 {
				v.idleSync[i+1], v.emulatedDisks = s.MeanUS/1e6, true
			}
		}
	}
	for _, e := range r.Events {
		// The text of a membership event comes from the script.
		if e.AtS -= r.Knobs.WarmupS; e.AtS >= 0 && e.Kind != record.Member {
			v.events = append(v.events, e)
		}
	}
	return v
}

// addNode uses the record's totals where a node has no signal.
func (v *view) addNode(r *record.Run, n record.Node, probed record.Conditions) {
	c := r.Cluster
	v.nodes = append(v.nodes, n.ID)
	fill := func(k key, first, last float64) {
		if !v.signals[k].known() {
			v.signals[k] = series{[]float64{0, v.window}, []float64{first, last}}
		}
	}
	for name, value := range n.Settings {
		v.settings[name] = cmp.Or(v.settings[name], value)
	}
	if n.Err != "" {
		fill(key{signals.Up, n.ID, 0}, 0, 0)
	}
	if v.existing && n.Addr == "" {
		v.unaddressed = append(v.unaddressed, n.ID)
	}
	if n.Cost != nil {
		fill(key{signals.CPUTime, n.ID, 0}, 0, r.InWindow(n.ID, n.Cost.CPUS))
	}
	if n.Disk != nil {
		v.idleSync[n.ID] = n.Disk.P50US / 1e6
	}
	for _, peer := range c.Nodes {
		if s := cmp.Or(c.RoundTripUS(n.ID, peer.ID)/1e6, probed.RTT(n.ID, peer.ID).Seconds()); s > 0 {
			fill(key{signals.MinRTT, n.ID, peer.ID}, s, s)
		}
	}
}

func loadOf(r *record.Run) load {
	k, m := r.Knobs, r.Measured
	if m.Offered <= 0 && r.BacklogAtStart <= 0 || r.MeasuredS <= 0 {
		return load{writeShare: 1}
	}
	latency, writes := r.Writes()
	if writes == 0 {
		latency = r.Latency
	}
	at := func(rank float64) float64 { p, _ := latency.At(rank); return p.US / 1e6 }
	offered := float64(max(1, m.Offered))
	l := load{
		loaded: true, closed: k.Mode == "closed", readOnly: k.Reads >= 1, threads: k.Threads, burst: k.Burst,
		size: float64(k.MeanSize()), largest: float64(k.Size), offered: offered / r.MeasuredS, rate: r.Throughput(), writeShare: 1 - k.Reads,
		unserved: 1 - float64(m.OK)/offered, capped: float64(m.DroppedCap) / offered,
		p50: at(50), mean: latency.MeanUS / 1e6, p99: at(99), worst: latency.MaxUS / 1e6, silence: r.Silence.S, silenceAt: r.Silence.AtS - k.WarmupS,
		away: r.Rig.AwayS, longestAway: r.Rig.AwayLongestS, stages: map[string]float64{}, tailTimes: map[string]float64{},
	}
	// A percentile among the unserved requests says nothing about the served ones.
	if m.OK <= 0 {
		l.p50, l.mean, l.p99, l.worst = r.MeasuredS, r.MeasuredS, r.MeasuredS, r.MeasuredS
	} else if l.p99 = min(l.p99, l.worst); l.unserved > 0.25 {
		l.p50 = l.mean
	}
	l.fewForP50, l.fewForP99 = results.Withheld(latency, 50), results.Withheld(latency, 99)
	// The part of a gap between replies that no slow or unserved request accounts for is the schedule's.
	if idle := l.silence - max(l.worst, r.Latency.MaxUS/1e6) - l.unserved*r.MeasuredS; idle > 0 && !l.closed {
		l.silence, l.silenceAt = l.silence-idle, l.silenceAt+idle
	}
	ownLag := 0.0
	if 100*r.Rig.Waited <= m.Offered {
		ownLag = 1
	}
	l.lag, l.usualLag = ownLag*r.Lag.MeanUS/1e6, ownLag*readLatencyOf(r.Lag).p50
	if r.Rig.Waited > 0 { // a stalled server may have caused each second's longest
		ownLag = 0
	}
	for _, s := range r.Series {
		if s.Phase == "measure" {
			l.seconds = append(l.seconds, second{max(0, float64(s.Second)-k.WarmupS), float64(s.OK), float64(s.Failed + s.Lost + s.Dropped), s.P50US / 1e6, s.MeanUS / 1e6, s.P99US / 1e6, s.MaxUS / 1e6, ownLag * s.LagMaxUS / 1e6, 0})
		}
	}
	l.reads = map[int]readLatency{0: readLatencyOf(r.Kinds["reads"].Latency)}
	for _, x := range r.Readers {
		if x.Latency != nil {
			l.reads[x.Node] = readLatencyOf(*x.Latency)
		}
	}
	if r.Stages != nil {
		for _, s := range r.Stages.P50 {
			l.stages[s.Name] = s.US / 1e6
		}
		for _, s := range r.Stages.P99 {
			l.tailTimes[s.Name] = s.US / 1e6
		}
	}
	l.outpaced = !l.closed && ShareBehind(r) > 0.5
	l.readSLO(r)
	l.types = typesOf(r)
	for _, c := range append([]record.Client{{Rig: r.Rig, Pace: k.Pace}}, r.Clients...) {
		if why, todo := limit.SaturatedClient(r, c); why != "" {
			l.clientBusy, l.clientAdvice = why, todo
		}
	}
	return l
}

func (l *load) readSLO(r *record.Run) {
	if o := r.Objective(); o != nil {
		l.sloMissed = o.Exceeded()
		missed, _ := record.ParseSLO(l.sloMissed)
		for _, b := range missed.Latencies() {
			l.sloLimit = min(cmp.Or(l.sloLimit, b.Under.Seconds()), b.Under.Seconds())
		}
	}
}

func typesOf(r *record.Run) (all []requestType) {
	for _, op := range r.Operations {
		all = append(all, requestType{op.Name, readLatencyOf(op.Latency)})
	}
	if all != nil {
		return all
	}
	for _, name := range slices.Sorted(maps.Keys(r.Kinds)) {
		all = append(all, requestType{name, readLatencyOf(r.Kinds[name].Latency)})
	}
	for _, x := range r.Sizes {
		all = append(all, requestType{"writes of " + size(float64(x.Bytes)), readLatencyOf(x.Latency)})
	}
	return all
}

func (v *view) setting(name string) string { return v.settings[name] }

// whole returns a node's signal over the window; of and link return one within the focus.
func (v *view) whole(name string, node int) series { return v.signals[key{name, node, 0}] }
func (v *view) of(name string, node int) series    { return v.link(name, node, 0) }
func (v *view) link(name string, node, peer int) series {
	return v.signals[key{name, node, peer}].within(v.focus)
}

// Changed returns what differs between the runs at two rates, beyond what the throughput explains.
func Changed(before, after []*record.Run) []Change {
	views := func(runs []*record.Run) (all []*view) {
		for _, r := range runs {
			v := viewOf(r)
			v.focus, v.load, v.totals = period{0, v.window}, loadOf(r), totalsOf(r, v.leader)
			all = append(all, v)
		}
		return all
	}
	return changed(views(before), views(after))
}

func totalsOf(r *record.Run, leader int) totals {
	lag, ok := r.Lag.Figure(99)
	t := totals{stages: map[[2]string]float64{}, lateSends: observedIf(ok, lag.US/1e6), compiling: observedIf(false, 0)}
	if r.JIT != nil {
		t.compiling = r.JIT.BusyShare
	}
	for _, s := range r.Series {
		if s.Phase == "measure" {
			t.inFlight = max(t.inFlight, ratio(float64(s.InFlight), float64(r.Knobs.MaxInflight)))
		}
	}
	if r.Measured.DroppedCap > 0 { // the series has only one instant of each second
		t.inFlight = 1
	}
	for _, n := range r.Cluster.All() {
		if n.ID == leader && n.Cost != nil {
			t.sentBytes, t.sentPackets = ratio(float64(n.Cost.SentBytes), r.CostSpanS(n.ID)), ratio(float64(n.Cost.SentPackets), r.CostSpanS(n.ID))
		}
	}
	if r.Stages != nil {
		for figure, stages := range map[string][]record.Stage{"p50": r.Stages.P50, "p99": r.Stages.P99} {
			for _, s := range stages {
				t.stages[[2]string{figure, s.Name}] = s.US / 1e6
			}
		}
	}
	return t
}
