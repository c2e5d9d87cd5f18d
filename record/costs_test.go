package record

import "testing"

func TestDiskBytes(t *testing.T) {
	emulated := func(bytes int64) func(*Run) {
		return func(r *Run) {
			r.Conditions = &Conditions{Disk: &DiskLimits{IOPS: 500}}
			r.Emulation = &Emulation{Seconds: 2, Syncs: []NodeSyncs{{Count: 10, Bytes: bytes}}}
		}
	}
	device := func(r *Run) { r.Cluster.Nodes[0].Cost.WrittenBytes = 7000 }
	for name, c := range map[string]struct {
		edit  func(*Run)
		bytes float64
		known bool
	}{
		"a synced log on a tmpfs":        {func(*Run) {}, 0, false},
		"a log in the page cache":        {func(r *Run) { r.Cluster.Durable = Written }, 0, false},
		"a log in memory":                {func(r *Run) { r.Cluster.Durable = Memory }, 0, true},
		"a real disk":                    {device, 70, true},
		"an emulated disk":               {func(r *Run) { device(r); emulated(60_000)(r) }, 300, true},
		"an emulator that missed writes": {emulated(100), 0, false},
		"only reads":                     {func(r *Run) { emulated(200)(r); r.Knobs.Reads = 1 }, 1, true},
	} {
		r := &Run{MeasuredS: 1, Measured: Counters{OK: 100}, Knobs: Knobs{Size: 64}, Cluster: Cluster{Durable: Synced, Nodes: []Node{{ID: 1, Cost: new(Cost)}}}}
		c.edit(r)
		if bytes, known := r.DiskBytes(); bytes != c.bytes || known != c.known {
			t.Errorf("%s: %v B (known: %t)", name, bytes, known)
		}
	}
}

func TestReadsHideTheCostOfAWrite(t *testing.T) {
	r := &Run{Measured: Counters{OK: 100}, Emulation: &Emulation{Packets: 400}}
	if r.PerWrite().Packets != 4 || r.CostUnit() != "write" {
		t.Errorf("%+v per %s", r.PerWrite(), r.CostUnit())
	}
	r.Knobs.Reads, r.Kinds = 0.75, map[string]Kind{"writes": {OK: 25}}
	if r.PerWrite() != (WriteCost{}) || r.PerRequest().Packets != 4 || r.CostUnit() != "request" {
		t.Errorf("%+v per write, and %+v per %s", r.PerWrite(), r.PerRequest(), r.CostUnit())
	}
}

// The nodes' counters are first read before the window opens, or on a starved host long after that.
func TestCostsDoNotDependOnWhenTheCountersWereRead(t *testing.T) {
	for _, spanS := range []float64{0.25, 1, 1.25} {
		r := &Run{MeasuredS: 1, Measured: Counters{OK: 100}, Hosts: []HostShare{{Members: []int{0, 1, 2}, SpanS: spanS}}}
		r.Cluster = Cluster{Durable: Synced, LeaderAfter: 1}
		for id := 1; id <= 2; id++ {
			r.Cluster.Nodes = append(r.Cluster.Nodes, Node{ID: id, Cost: &Cost{CPUS: 0.5 * spanS, SentBytes: int64(4000 * spanS), WrittenBytes: int64(8000 * spanS)}})
		}
		leaderUS, otherUS, sent, _ := r.Cost()
		if written, _ := r.DiskBytes(); leaderUS != 5000 || otherUS != 5000 || sent != 80 || written != 160 {
			t.Errorf("over %v s: %v and %v us, %v B sent and %v B written", spanS, leaderUS, otherUS, sent, written)
		}
	}
}
