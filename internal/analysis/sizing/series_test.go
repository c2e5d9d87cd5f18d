package sizing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

const seconds = 100

// world makes the records of three nodes on one host. A node takes 0.1 cores, a thousandth per group and a
// ten-thousandth per request. It syncs each write, and half of the requests are writes.
type world struct {
	cores int
	edit  func(Step, *record.Run)
}

func (w world) run(s *Series, step Step) *record.Run {
	rate := step.Rate
	if step.Part == Idle {
		rate = 0
	}
	n, down := max(1, seconds*rate), s.Stopped(step)
	fast := record.Distribution{Count: n / 2, Percentiles: []record.Percentile{{Rank: 99, US: 4000}}}
	r := &record.Run{
		MeasuredS: seconds, Knobs: record.Knobs{Mode: "open", Rate: rate, Groups: step.Groups, Reads: 0.5, Size: 1000},
		Cluster:     record.Cluster{Durable: record.Synced, LeaderBefore: 1, LeaderAfter: 1},
		Conditions:  &record.Conditions{RTTUS: []float64{1000}, SyncUS: []float64{700}, Disk: &record.DiskLimits{IOPS: 3000}},
		Emulation:   &record.Emulation{Seconds: seconds},
		Environment: record.Environment{CoresAllowed: w.cores, MemoryBytes: 8 << 30},
		Measured:    record.Counters{Offered: n, OK: n}, Groups: new(record.GroupsSeen),
		Kinds: map[string]record.Kind{"writes": {OK: n / 2, Latency: fast}, "reads": {OK: n / 2, Latency: fast}},
		SLO:   &record.Objective{SLO: s.SLO.String(), Met: true}, Verdict: record.Verdict{Valid: true},
	}
	up := 3 - len(down)
	cores := 0.1 + float64(step.Groups)/1e3 + float64(rate)/1e4*3/float64(up)
	for id := 1; id <= 3; id++ {
		node, led := record.Node{ID: id, Cost: &record.Cost{CPUS: seconds * cores, MemoryBytes: int64(20+step.Groups) << 20, SentBytes: 1000*n/3 + 1}}, step.Groups/up
		if slices.Contains(down, id) {
			node, led = record.Node{ID: id, Err: "refused"}, 0
		}
		r.Cluster.Nodes, r.Groups.Led = append(r.Cluster.Nodes, node), append(r.Groups.Led, led)
		r.Emulation.Syncs = append(r.Emulation.Syncs, record.NodeSyncs{Count: n / 2, IOs: n / 2, Bytes: 4096 * (n / 2)})
	}
	used := min(1, float64(up)*cores/float64(w.cores))
	r.Hosts = []record.HostShare{{Members: []int{0, 1, 2, 3}, Cores: w.cores, SpanS: seconds, Run: used, Idle: 1 - used}}
	if used == 1 {
		overload(r)
	}
	if w.edit != nil {
		w.edit(step, r)
	}
	return r
}

func overload(r *record.Run) {
	r.Verdict, r.SLO.Met, r.SLO.Missed = record.Verdict{Reasons: []record.Reason{{Code: "overload"}}}, false, r.SLO.SLO
}

func slowWrites(r *record.Run) {
	r.SLO.Met, r.SLO.Missed = false, "write.p99<10ms"
	r.Kinds["writes"] = record.Kind{OK: r.Measured.OK / 2, Latency: record.Distribution{Count: r.Measured.OK / 2, Percentiles: []record.Percentile{{Rank: 99, US: 30_000}}}}
}

func object(r *record.Run, code string) {
	r.Verdict = record.Verdict{Reasons: append(r.Verdict.Reasons, record.Reason{Code: code})}
}

func question(rate int64, groups int) Question {
	slo := Apart(record.SLO{{Rank: 99, Under: 10 * time.Millisecond}}, 0.5)
	return Question{Load: Load{rate, groups, groups}, SLO: slo, Scale: 1, WithOutage: true, Attempts: 2, Nodes: 3}
}

// size returns the answer and the steps that led to it.
func (w world) size(t *testing.T, q Question) (Answer, string) {
	t.Helper()
	s := &Series{Question: q}
	var steps []string
	for step, pending := s.Next(); pending; step, pending = s.Next() {
		if steps = append(steps, fmt.Sprint(step.Part, " ", step.Groups)); len(steps) > 50 {
			t.Fatalf("no end of %v", steps)
		}
		s.Trials = append(s.Trials, Trial{Step: step, Run: w.run(s, step)})
	}
	return s.Size("fake"), strings.Join(steps, ", ")
}

func TestSteps(t *testing.T) {
	quarter, skewed := question(400, 48), question(20_000, 96)
	quarter.Scale, quarter.WithOutage, skewed.Skewed = 0.25, false, true
	for name, c := range map[string]struct {
		Question
		cores int
		want  string
		Basis
		reason string
	}{
		"a light load":          {question(400, 48), 2, "idle 48, healthy 48, down 48, idle 3", Measured, ""},
		"a large host":          {question(2000, 48), 16, "idle 48, idle 12, healthy 12, healthy 24, healthy 48, down 48", Measured, ""},
		"a small host":          {question(8000, 96), 2, "idle 96, idle 6, healthy 6, healthy 12, healthy 24, healthy 48, down 24", Estimated, ""},
		"too many idle groups":  {question(960, 768), 2, "idle 768, idle 384, healthy 384, healthy 768, healthy 192, idle 192, down 384", Estimated, ""},
		"a quarter":             {quarter, 2, "idle 48, idle 12, healthy 12, healthy 6", Estimated, ""},
		"one group":             {question(400, 1), 2, "idle 1, healthy 1, down 1", Measured, ""},
		"one group is too much": {question(20_000, 1), 2, "idle 1, healthy 1", Declined, "single group"},
		"one share":             {question(6000, 6), 2, "idle 6, idle 3, healthy 3, healthy 6", Declined, "too few for two shares"},
		"hot keys":              {skewed, 2, "idle 96, healthy 96", Declined, "hot keys"},
	} {
		a, steps := world{cores: c.cores}.size(t, c.Question)
		if s := a.States[0]; steps != c.want || s.Basis != c.Basis || !strings.Contains(s.Reason, c.reason) || (s.Needs == nil) != (s.Basis == Declined) {
			t.Errorf("%s: %s: %+v", name, steps, s)
		}
	}
}

func TestEstimateOfALinearProduct(t *testing.T) {
	a, _ := world{cores: 2}.size(t, question(8000, 96))
	healthy, down, parts := a.States[0], a.States[1], a.Parts[Cores]
	if !near(healthy.Needs[Cores].Value, 0.996) || !near(healthy.Needs[IOPS].Value, 4000) || !near(healthy.Needs[Memory].Value, 116<<20) || healthy.First != IOPS || healthy.Share != 0.25 {
		t.Errorf("%+v", healthy)
	}
	if !near(parts.Fixed, 0.1) || !near(1e3**parts.PerGroup, 1) || !near(1e4*parts.PerRequest, 1) {
		t.Errorf("%+v", parts)
	}
	if n := down.Needs[Cores]; down.Down != "node 1" || !near(n.Value, 1.396) || n.Low >= n.Value || n.High <= n.Value {
		t.Errorf("%+v", down)
	}
}

func TestVerdicts(t *testing.T) {
	attempts := 0
	underLoad := func(edits ...func(*record.Run)) func(Step, *record.Run) {
		return func(step Step, r *record.Run) {
			for _, edit := range edits {
				if step.Part != Idle {
					edit(r)
				}
			}
		}
	}
	waited := func(s float64) func(*record.Run) {
		return func(r *record.Run) {
			r.Observed = &record.Observed{Signals: []record.Signal{{Name: signals.StallWait, Node: 2, Values: []float64{0, s}}}}
		}
	}
	busy := func(r *record.Run) { r.Hosts[0].Run, r.Hosts[0].Idle = 0.6, 0.4 }
	for name, c := range map[string]struct {
		scale float64
		edit  func(Step, *record.Run)
		Verdict
		writes, reads Finding
	}{
		"the whole load":         {1, nil, Met, Within, Within},
		"met at a share":         {0.5, nil, Undecided, Within, Within},
		"missed at a share":      {0.5, underLoad(slowWrites), Missed, Beyond, Within},
		"a busy shared host":     {1, underLoad(slowWrites, busy), Undecided, HostBusy, Within},
		"a node waited":          {1, underLoad(slowWrites, waited(0.008)), Undecided, HostBusy, Within},
		"a wait explains little": {1, underLoad(slowWrites, waited(0.001)), Missed, Beyond, Within},
		"other processes":        {1, underLoad(slowWrites, func(r *record.Run) { object(r, "others") }), Undecided, HostBusy, Invalid},
		"a busy host of its own": {1, underLoad(slowWrites, busy, func(r *record.Run) { r.Hosts[0].Members = []int{1} }), Missed, Beyond, Within},
		"overload with CPU left": {1, underLoad(overload, busy), Missed, Beyond, Beyond},
		"a floor above the SLO":  {1, underLoad(slowWrites, busy, func(r *record.Run) { r.Conditions.SyncUS[0] = 12_000 }), Missed, Beyond, Within},
		"a late client":          {1, underLoad(func(r *record.Run) { object(r, "lag") }), Undecided, Invalid, Invalid},
		"too few writes":         {1, underLoad(func(r *record.Run) { r.Kinds["writes"] = record.Kind{OK: 900} }), Undecided, TooFew, Within},
		"a miss that does not repeat": {1, underLoad(func(r *record.Run) {
			if attempts++; attempts == 1 {
				slowWrites(r)
			}
		}), Undecided, Mixed, Within},
		"only the outage misses": {1, func(step Step, r *record.Run) {
			if step.Part == Down {
				slowWrites(r)
			}
		}, Missed, Within, Within},
		"no quorum": {1, func(_ Step, r *record.Run) { r.Conditions.NodeZones = []string{"a", "b", "b"} }, Missed, Within, Within},
	} {
		q := question(400, 48)
		q.Scale = c.scale
		a, steps := world{8, c.edit}.size(t, q)
		if l := a.States[0].Latency; a.Verdict != c.Verdict || l[0].Finding != c.writes || l[1].Finding != c.reads {
			t.Errorf("%s: %s after %s: %+v", name, a.Verdict, steps, l)
		}
	}
}

// Random arrivals fall short of the rate in half of the runs, and a few requests are always in flight.
func TestProductThatIsOnlyTooSlowIsSized(t *testing.T) {
	a, _ := world{8, func(step Step, r *record.Run) {
		if step.Part == Idle {
			return
		}
		slowWrites(r)
		r.Measured.Offered, r.Measured.OK, r.CarriedOver = 39_000, 39_000, 50
		writes := r.Kinds["writes"]
		writes.Latency.Percentiles = []record.Percentile{{Rank: 50, US: 20_000}, {Rank: 99, US: 30_000}}
		r.Kinds["writes"] = writes
	}}.size(t, question(400, 48))
	if s := a.States[0]; s.Verdict != Missed || s.Basis != Measured || s.Latency[1].Finding != Within {
		t.Errorf("%+v", s)
	}
}

// The share at which the host ran out of CPU must decide neither the verdict nor the needs.
func TestFullHostIsNoEvidence(t *testing.T) {
	a, _ := world{2, func(_ Step, r *record.Run) {
		if r.Hosts[0].Idle < 0.2 {
			overload(r)
		}
	}}.size(t, question(8000, 96))
	if l := a.States[0].Latency[0]; a.Verdict != Undecided || l.Finding != Within || l.Share != 0.25 || a.Curve[len(a.Curve)-1].Usage != nil {
		t.Errorf("%+v", a)
	}
}

func TestRepeatOnAnOlderClusterIsNoGrowthWithTheLoad(t *testing.T) {
	runs := 0
	a, _ := world{2, func(step Step, r *record.Run) {
		if step.Part != Healthy || step.Groups != 24 {
			return
		}
		if runs++; runs == 1 {
			object(r, "stolen")
			return
		}
		for _, n := range r.Cluster.Nodes {
			n.Cost.MemoryBytes *= 2
		}
	}}.size(t, question(8000, 96))
	if n := a.States[0].Needs[Memory]; runs != 2 || !near(n.Value, 116<<20) {
		t.Errorf("%+v after %d runs", n, runs)
	}
}

func TestAgeOfTheClusterIsNotMultipliedAsACostOfTheOutage(t *testing.T) {
	a, _ := world{2, func(step Step, r *record.Run) {
		for _, n := range running(r) {
			if step.Part == Down {
				n.Cost.MemoryBytes += 10 << 20
			}
		}
	}}.size(t, question(8000, 96))
	if n := a.States[1].Needs[Memory]; !near(n.Value, 126<<20) {
		t.Errorf("%+v", n)
	}
}

// A reader who doubles the rate must not double the state.
func TestStateIsNoCostPerRequest(t *testing.T) {
	for name, c := range map[string]struct {
		Question
		fixedMiB, perGroupMiB float64
	}{"one group": {question(200, 1), 23, 0}, "measured": {question(400, 48), 20, 3}, "estimated": {question(8000, 96), 20, 3}} {
		a, _ := world{2, func(step Step, r *record.Run) {
			if step.Part != Idle {
				r.Cluster.StateBytes = int64(2*step.Groups) << 20
			}
			for _, n := range running(r) {
				n.Cost.MemoryBytes += r.Cluster.StateBytes
			}
		}}.size(t, c.Question)
		p := a.Parts[Memory]
		if perGroup := *cmp.Or(p.PerGroup, new(0.0)); !near(p.Fixed, c.fixedMiB*(1<<20)) || !near(perGroup, c.perGroupMiB*(1<<20)) || p.PerRequest > 1 {
			t.Errorf("%s: %+v with %v per group", name, p, perGroup)
		}
	}
}

func TestContendedIdleRunIsRepeatedOrMarked(t *testing.T) {
	for contended, want := range map[int][]string{1: nil, 2: {"stolen"}} {
		runs := 0
		a, _ := world{2, func(step Step, r *record.Run) {
			if step.Part != Idle || step.Groups != 96 {
				return
			}
			if runs++; runs <= contended {
				object(r, "stolen")
			}
		}}.size(t, question(8000, 96))
		if runs != 2 || !slices.Equal(a.States[0].Invalid, want) {
			t.Errorf("%d of %d idle runs were contended: %v", contended, runs, a.States[0].Invalid)
		}
	}
}

func TestEachKindHasItsFloor(t *testing.T) {
	a, _ := world{8, func(_ Step, r *record.Run) {
		r.Knobs.Consistency, r.Cluster.Nodes[1].Settings = "linearizable", map[string]string{record.ApplyUS: "50"}
	}}.size(t, question(400, 48))
	if l := a.States[0].Latency; l[0].FloorUS != 1750 || l[1].FloorUS != 1000 {
		t.Errorf("%+v", l)
	}
}

func TestApart(t *testing.T) {
	for _, c := range []struct {
		slo   string
		reads float64
		want  string
	}{
		{"p99<10ms", 0.7, "write.p99<10ms,read.p99<10ms"},
		{"p99<10ms", 0, "write.p99<10ms"},
		{"p99<10ms", 1, "read.p99<10ms"},
		{"read.p99<2ms,p99<10ms,write.p99<1s", 0.5, "write.p99<10ms,read.p99<2ms"},
		{"read.p50<2ms", 0.5, "read.p50<2ms"},
		{"list.p99<1s", 0.5, "list.p99<1s"},
	} {
		if slo, err := record.ParseSLO(c.slo); err != nil || Apart(slo, c.reads).String() != c.want {
			t.Errorf("%s with READS=%g: %s, %v", c.slo, c.reads, Apart(slo, c.reads), err)
		}
	}
}

func TestWorstOutage(t *testing.T) {
	for want, c := range map[string]record.Conditions{
		"zone b [2 3] true":  {NodeZones: []string{"a", "b", "b", "c", "c"}, RTTUS: []float64{1000}},
		"zone b [2] true":    {NodeZones: []string{"a", "b", "c"}, RTTUS: []float64{1000, 30_000, 2000}},
		"zone a [1 2] false": {NodeZones: []string{"a", "a", "b"}},
		"node 1 [1] true":    {NodeZones: []string{"a", "a", "a"}},
		"node 3 [3] true":    {SyncUS: []float64{900, 5000, 500}},
	} {
		r := &record.Run{Conditions: &c}
		for id := range max(3, len(c.NodeZones)) {
			r.Cluster.Nodes = append(r.Cluster.Nodes, record.Node{ID: id + 1})
		}
		if o := worstOutage(r); fmt.Sprint(o.name, " ", o.nodes, o.leavesQuorum(r)) != want {
			t.Errorf("%+v, want %s", o, want)
		}
	}
}

func TestUsage(t *testing.T) {
	step := Step{Healthy, Load{600, 3, 3}}
	for name, c := range map[string]struct {
		edit func(*record.Run)
		Resource
		want  float64
		known bool
	}{
		"replies to reads count": {func(*record.Run) {}, Network, 200_000 + 100*1000 + 200*headerBytes, true},
		"the leader of one group": {func(r *record.Run) {
			r.Groups, r.Cluster.Nodes[0].Cost.SentBytes = nil, seconds*600_000
		}, Network, 600_000 + 300*1000 + 600*headerBytes, true},
		"replication over UDP": {func(r *record.Run) {
			for _, n := range r.Cluster.Nodes {
				n.Cost.SentBytes = 500
			}
		}, Network, 0, false},
		"counters that cover more than the window": {func(r *record.Run) { r.Hosts[0].SpanS *= 2 }, Cores, 0.163 / 2, true},
		"a node without its process":               {func(r *record.Run) { r.Cluster.Nodes[2].Cost = nil }, Cores, 0, false},
		"a log in memory":                          {func(r *record.Run) { r.Cluster.Durable = record.Memory }, IOPS, 0, false},
		"a log that nothing counts":                {func(r *record.Run) { r.Cluster.Durable = record.Written }, Disk, 0, false},
		"syncs without sizes":                      {func(r *record.Run) { r.Conditions.Disk = nil }, Disk, 0, false},
		"an emulator of the network alone": {func(r *record.Run) {
			r.Conditions.Disk, r.Conditions.SyncUS = nil, nil
			clear(r.Emulation.Syncs)
		}, IOPS, 0, false},
		"a device that three nodes share": {func(r *record.Run) {
			r.Emulation, r.Observed = nil, new(record.Observed)
			for _, n := range r.Cluster.Nodes {
				n.Cost.WrittenBytes = 1
				r.Observed.Signals = append(r.Observed.Signals, record.Signal{Name: signals.DeviceWrites, Node: n.ID, AtS: []float64{0, 10}, Values: []float64{0, 9000}})
			}
		}, IOPS, 300, true},
	} {
		r := world{cores: 8}.run(&Series{Question: question(600, 3)}, step)
		c.edit(r)
		if got, known := Busiest(r)[c.Resource]; known != c.known || !near(got, c.want) {
			t.Errorf("%s: %s is %g (%t), want %g", name, c.Resource, got, known, c.want)
		}
	}
}

func TestBusyHostNamesOnlyAnExhaustedResource(t *testing.T) {
	for iops, want := range map[int64]Resource{3000: "", 220: IOPS} {
		a, _ := world{cores: 8, edit: func(_ Step, r *record.Run) {
			slowWrites(r)
			r.Conditions.Disk.IOPS, r.Hosts[0].Idle = iops, 0.4
		}}.size(t, question(400, 1))
		if s := a.States[0]; s.Latency[0].Finding != HostBusy || s.Needs == nil || s.First != want {
			t.Errorf("with %d IOPS: %+v, want %q to run out first", iops, s, want)
		}
	}
}

func TestBurstCreditsProveNothing(t *testing.T) {
	for bits, want := range map[float64]Verdict{0.9e6: Met, 1.1e6: Undecided} {
		a, _ := world{cores: 8, edit: func(_ Step, r *record.Run) {
			r.Conditions, r.Emulation = nil, nil
			r.Hosts[0].NetworkBitsPerS, r.Hosts[0].BaselineBitsPerS = bits, 1e6
		}}.size(t, question(400, 3))
		s := a.States[0]
		if a.Verdict != want || (s.Latency[0].Finding == Bursting) != (want == Undecided) || s.First != Network || s.Needs[Network].Limit != 1e6/8 {
			t.Errorf("at %g bit/s: %+v, want %s", bits, s, want)
		}
	}
}

func TestSerialLogBoundsTheEstimate(t *testing.T) {
	for _, serial := range []bool{false, true} {
		a, _ := world{cores: 2, edit: func(_ Step, r *record.Run) {
			r.Conditions.Model = record.EmulatorModel
			for i := range r.Emulation.Syncs {
				d := &r.Emulation.Syncs[i]
				if d.MeanUS = 700; !serial {
					d.Overlapping = d.Count
				}
			}
		}}.size(t, question(16_000, 192))
		for _, s := range a.States {
			if need := s.Needs[IOPS]; s.Basis != Estimated || (need.High < 4500) != serial {
				t.Errorf("serial=%t, down=%q: %+v", serial, s.Down, need)
			}
		}
	}
}
