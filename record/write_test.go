package record

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "rewrite testdata")

// sampleRun is a run with every field set.
func sampleRun(t testing.TB) *Run {
	t.Helper()
	rng := rand.New(rand.NewPCG(11, 12))
	distribution := func(meanNS float64, beyond int64) Distribution {
		h := newHistogram(t)
		var maxNS int64
		for range 2000 {
			v := int64(rng.ExpFloat64() * meanNS)
			maxNS = max(maxNS, v)
			h.RecordValue(v)
		}
		return NewDistribution(h, maxNS, beyond, 5_000_000_000)
	}
	return &Run{
		Schema:  Schema,
		Product: "hashiraft",
		Name:    "before",
		Started: time.Date(2026, 1, 1, 12, 0, 0, 250_000_000, time.UTC),
		Knobs: Knobs{
			Mode: "open", Threads: 100, Rate: 1000, RampTo: 1010, Burst: 10, Arrival: "uniform", MaxInflight: 1000,
			WarmupS: 1, MeasureS: 2, DrainTimeoutS: 5, Pace: "park", PaceReason: "no spare core: 2 allowed", Idle: "poll",
			Size: 64, Keys: 10_000, Preload: true, KeyDist: "uniform", Reads: 0.5, Consistency: "linearizable", CheckReads: "linearizable", History: "auto", Workload: "kubernetes", ReadFrom: "nearest", Leader: 2, Lanes: 2, Clients: 2, Conns: 10, Seed: 7, Product: map[string]string{"batch": "128"},
		},
		Cluster: Cluster{
			Topology: "local", Emulated: true, Foreign: true, OtherWrites: 12,
			Nodes: []Node{
				{ID: 1, Addr: "127.0.0.11:7000", Zone: "a", Version: "hashicorp/raft v1.8.0", Disk: &Disk{Dir: "/data/node1", Syncs: 13000, P50US: 146.5, P99US: 570},
					Settings: map[string]string{"max-append": "512"}, Build: map[string]string{"program": "5a1e0c77d3b2f964", "go": "go1.26.0"},
					Cost: &Cost{CPUS: 0.5, MemoryBytes: 30e6, GrownBytes: 1e6, WrittenBytes: 8e6, SentBytes: 500e3}},
				{ID: 2, Addr: "127.0.0.12:7000", Zone: "b", Err: "connection refused", Absent: "no answer", Behind: "node 2 stopped at index 7",
					Stalls: []Stall{{Kind: Unresponsive, AtS: 2, MinS: 2.4, MaxS: 3.4, Open: true}}, Host: &Environment{CPU: "AMD EPYC", Cores: 8, CoresAllowed: 8}},
			},
			Joined: []Node{{ID: 3, Addr: "127.0.0.13:7000", PeakMemoryBytes: 40e6}}, Addresses: 4, Options: []string{"DURABLE=synced"}, StateBytes: 640_000,
			Unscripted: []MemberChange{{AtS: 1.5, Node: 2, From: Voter, To: NonMember}},
			RTT: &RTT{
				At: time.Date(2026, 1, 1, 11, 0, 0, 0, time.UTC), IntervalMS: 10,
				Pairs: []RTTPair{{From: 1, To: 2, FromZone: "a", ToZone: "b", MinUS: 380, AvgUS: 391.5, P50US: 390, P99US: 420, N: 99, Lost: 1}},
			},
			ID: "cdf818194e3a8c32", LeaderBefore: 1, TermBefore: 2, LeaderAfter: 1, TermAfter: 2,
			Log: "in memory", SyncsInMemory: true, Durable: Memory, Versions: map[string]string{"hashiraft": "hashicorp/raft v1.8.0"},
		},
		Conditions: &Conditions{Preset: "cross-region", RTTUS: []float64{20e3}, Zones: 3, JitterUS: 1e3, Loss: 0.001, BitsPerS: 1e9, SyncUS: []float64{2e3},
			ClientAt: 1, Congestion: "cubic", MeasuredRTTUS: []float64{20050}},
		JIT:      &JIT{WarmupS: 95, BusyShare: 0.4, Cold: "node 2 compiled for 40% of the measured window"},
		Settling: &Settling{Awaited: true, LeastS: 0.5, Unsettled: "latency fell by 20%", GrownBytes: 1 << 20, Node: 2, Filling: true},
		Emulation: &Emulation{Cores: 0.05, RealTime: true, Packets: 1500, Bytes: 800e3, Lost: 1, Congested: 2, Overflowed: 3,
			PacketError: DelayError{7, 84}, SyncError: DelayError{7, 68}, Syncs: []NodeSyncs{{Count: 840, MeanUS: 2010}}},
		Environment: Environment{
			Hostname: "bench-1", OS: "Debian GNU/Linux 12 (bookworm)", Kernel: "6.1.0", KernelCmdline: "quiet isolcpus=1",
			Virtualization: "Amazon EC2 c5.large", CPU: "AMD EPYC", Cores: 2, CoresAllowed: 2, ClockSource: "tsc",
			Governor: "none", MemoryBytes: 8 << 30, LoadAverage: 0.25, GoVersion: "go1.26.0 linux/amd64", GOMAXPROCS: 2,
			Commit: "0123456789ab", Tuned: map[string]string{"busy_poll": "50"},
		},
		MeasuredS: 2, DrainedS: 0.25,
		Warmup:         Counters{Offered: 1000, OK: 1000},
		Measured:       Counters{Offered: 2010, OK: 1999, Failed: 1, Unanswered: 4, NoReply: 3, Lost: 1, DroppedCap: 4, DroppedNoLeader: 2},
		BacklogAtStart: 1, CarriedOver: 1, AckedTotal: 2999, AppliedBefore: 12, Lacked: []string{"Hasher"},
		Latency: distribution(300_000, 11), Service: distribution(290_000, 11), Lag: distribution(10_000, 0),
		Served: new(distribution(300_000, 0)),
		Stages: &Stages{Sampled: 1998, P50: []Stage{{"client", 2}, {"wire", 98.5}}, P99: []Stage{{"client", 20}, {"wire", 985.25}}},
		Kinds: map[string]Kind{"reads": {OK: 999, Unserved: 3, Latency: distribution(100_000, 3), Service: distribution(100_000, 3)},
			"writes": {OK: 1000, Unserved: 2, Latency: distribution(500_000, 2), Service: distribution(500_000, 2)}},
		Clients: []Client{
			{Number: 1, Addr: "10.0.1.10", Measured: Counters{Offered: 500, OK: 500}, Pace: "park"},
			{Number: 2, Addr: "10.0.1.20:41000", Clock: &Clock{OffsetUS: 12, BoundUS: 8.5, DriftUS: -1}, Host: &Environment{CPU: "AMD EPYC", Cores: 8, CoresAllowed: 8}, Err: "ended after 1.5 s"},
		},
		Reads:   &Reads{Hits: 900, Misses: 100},
		Upkeep:  &Upkeep{During: distribution(2_000_000, 0), Otherwise: distribution(500_000, 0)},
		Readers: []Reader{{Node: 1, RoundTripUS: 25, Chosen: true, Served: 1000, MeanUS: 100}},
		Proof: Proof{State: Held, Text: "3 of 3 nodes have each of 1000 acknowledged writes once; 2000 operations on 100 of 10000 keys, linearizable", Operations: 2000, Keys: 100, Lost: 3,
			Writes: Property{Result: Passed, Text: "3 of 3 nodes"}, Replicas: Property{Result: NotChecked, Text: "no digests", Inapplicable: true}, History: Property{Result: Passed, Text: "2000 operations"},
			Watches: Property{Result: Passed, Text: "9 events agree"}, Leases: Property{Result: NotChecked, Text: "no lease was renewed", Code: "unrenewed"},
			Members: Property{Result: Passed, Text: "3 of 3 nodes list the voters [1 2 4]"},
			Serves:  Property{Result: Passed, Text: "periods checked: 2"}, KeepsLeader: Property{Result: Passed, Text: "returns checked: 1"}, Recovers: Property{Result: Passed, Text: "no node crashed"},
			Remark: "the term of node 1 went back from 3 to 2", Staleness: &Staleness{Reads: 3000, Age: distribution(2_000_000, 0)}},
		Operations: []Operation{{Name: "update", OK: 2000, Unserved: 1, Dropped: 1, Conflicts: 3, Missing: 1, Latency: distribution(500_000, 2)}},
		Sizes:      []SizeLatency{{Bytes: 64, Latency: distribution(500_000, 2)}},
		Little:     1.01,
		Quick:      true,
		Rig: Rig{
			CPUUSPerRequest: 4.5, CPUShare: 0.2, Library: true, LaneCPUShare: 0.99, LaneBusyShare: 0.5, BusiestLaneShare: 0.6, RealTime: true, AwayS: 0.05, AwayLongestS: 0.03, GCPauses: 1, GCPauseMaxUS: 20, GCPauseTotalUS: 20, Backpressure: 3, Waited: 2,
			OutOfRange: 1, Violations: 1, Interrupted: true, InterruptedAtS: 2,
			Fault: "the media driver is gone", Misconfigured: true,
		},
		SLO:           &Objective{SLO: "p99<5ms", Late: 1.5, Missed: "p99<5ms", EndedAtS: 2},
		Silence:       Silence{AtS: 1.25, S: 0.5},
		Events:        []Event{{AtS: 1.75, Lane: 1, Kind: Leads, Node: 2, Term: 5, Text: "none was known for 0.5 s"}},
		EventsLeftOff: 1,
		Errors:        []RequestError{{Text: "no leader", Outcome: "failed", Count: 2, FirstS: 0.5, LastS: 0.75}},
		Script:        "500ms kill leader for 1s",
		Faults: []Fault{{
			Line: "500ms kill leader for 1s", Nodes: []int{1}, BegunAtS: [2]float64{0.5, 0.51}, UndoneAtS: &[2]float64{1.51, 1.6}, CalmAtS: new(3.75),
			OutageS: 0.5, OutageOpen: true, LostS: 0.25, ElectedS: new(0.375), RecoveredS: new(0.5), BackS: new(0.125), CaughtUpS: new(0.25), Err: "no effect",
			StoredKind: "kill", StoredStatus: FaultNoEffect,
			SnapshotsInstalled: 3, SnapshotLoop: &SnapshotLoop{Node: 3, Snapshots: 3, SpanS: 1.5}, P99BeforeUS: 900, P99DuringUS: 2500,
			Membership: &Membership{Added: 3, Removed: 1, CaughtUpS: new(0.5), PromotedS: new(0.625), RemovedS: new(0.75), RedundantS: new(1.0),
				Exempt: []int{2}, LimitS: 60, ReceivedBytes: 700_000, ReceivedBy: ByInterface},
		}},
		Exits:  []Exit{{Node: 2, Step: "500ms kill leader for 1s", Log: []string{"panic: out of range"}}},
		Spikes: []Spike{{AtS: 1.5, ForS: 0.5, Rate: 3000, BaselineP99US: 900, P99: &Percentile{Rank: 99, US: 2500}, Unserved: 1, RecoveredS: new(0.25), ObservedS: 3}},
		Ramp:   []RampBand{{AtS: 1, ForS: 2, Offered: 2010, OK: 1999, Answered: 1998, P50: &Percentile{Rank: 50, US: 290}, P99: &Percentile{Rank: 99, US: 900}, LagMaxUS: 31, Saturated: true}},
		Tenths: []Tenth{{OK: 99, Errors: 1, P50US: 300, P99US: 900}},
		Series: []Second{
			{Second: 0, Phase: "warmup", Offered: 1000, Sent: 1000, OK: 990, MeanUS: 301.5, MaxUS: 900, LagMaxUS: 30, InFlight: 10},
			{Second: 1, Phase: "measure", Offered: 1000, Sent: 998, OK: 1000, Failed: 1, Lost: 1, Dropped: 2, MeanUS: 300, P50US: 290, P99US: 900, MaxUS: 950, LagMaxUS: 31, InFlight: 6},
		},
		Hosts: []HostShare{{Members: []int{0, 1}, Cores: 2, SpanS: 2, Run: 0.5, Kernel: 0.01, Others: 0.125, Stolen: 0.0625, Idle: 0.25, Throttled: 0.03, Blind: true}},
		Observed: &Observed{
			Signals: []Signal{{Name: "rtt_s", Node: 1, Peer: 2, AtS: []float64{0, 1, 2}, Values: []float64{0.02, 0.021, 0.02}}},
			Missing: []string{"sync times: the emulator does not answer"}, WindowWrites: 128, WindowSettings: "MaxAppendEntries",
		},
		Diagnosis: &Diagnosis{
			Causes:  []Cause{{Name: "disk-latency", Nodes: []int{1}, Summary: "syncs take 2 ms", Evidence: []string{"840 syncs"}, Advice: "use a faster disk"}},
			FloorUS: 22e3, Latency: "normal", Grew: []string{"the state"}, Replicas: []ReplicaLag{{Node: 2, Entries: 500, BehindS: 0.5, GrowthPerS: 250}},
			Elections: []Election{{AtS: 0.75, From: 1, To: 2, Cause: Cause{Name: "pauses", Summary: "node 1 was paused"}, TimeoutMS: 3000}},
		},
		Verdict: Verdict{
			Reasons: []Reason{{Code: "dropped", Text: "dropped 0.3 % >= 0.1 %: raise MAX_INFLIGHT", Value: 0.3, Limit: 0.1}},
			Notes:   []string{"not steady: 900/s in the first half of the window and 1100/s in the second"},
			Limits:  map[string]string{"max-dropped": "0.1%"},
		},
	}
}

func TestSampleRunSetsEveryField(t *testing.T) {
	var visit func(name string, v reflect.Value)
	visit = func(name string, v reflect.Value) {
		if _, isTime := v.Interface().(time.Time); v.Kind() == reflect.Struct && !isTime {
			for i := range v.NumField() {
				visit(name+"."+v.Type().Field(i).Name, v.Field(i))
			}
			return
		}
		// Other packages' tests take the golden record for a run with one leader.
		if v.IsZero() && !strings.HasSuffix(name, "Groups") && !slices.Contains([]string{"Run.Warmup", "Run.Knobs.SizeMix", "Run.Verdict.Valid", "Run.Lag.Beyond", "Run.Lag.BeyondUS"}, name) &&
			!strings.HasPrefix(name, "Run.Warmup.") && (name == "Run.Proof.Replicas.Inapplicable" || !strings.HasSuffix(name, ".Inapplicable")) &&
			(name == "Run.Proof.Leases.Code" || !strings.HasSuffix(name, ".Code")) {
			t.Errorf("%s is not set: the golden record does not show it", name)
		}
	}
	visit("Run", reflect.ValueOf(*sampleRun(t)))
}

func TestGoldenRecord(t *testing.T) {
	const golden = "testdata/run.json"
	r := sampleRun(t)
	path := filepath.Join(t.TempDir(), "run.json")
	if err := Write(path, r); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if *update {
		if err := os.WriteFile(golden, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("the record changed; if it should, run with -update\n%s", got)
	}
	if !bytes.HasSuffix(got, []byte("}\n")) {
		t.Error("no newline at the end")
	}
	var printed bytes.Buffer
	if err := Print(&printed, r); err != nil || !bytes.Equal(printed.Bytes(), want) {
		t.Errorf("printed, the record differs: %v", err)
	}
	back, err := Read(golden)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back, r) {
		t.Errorf("read back %+v\nwant %+v", back, r)
	}
	for name, d := range map[string]Distribution{"latency": back.Latency, "service": back.Service, "lag": back.Lag} {
		if _, err := d.Decode(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o644 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

func TestReadRefuses(t *testing.T) {
	whole, err := encode(sampleRun(t))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, c := range []struct{ name, text, want string }{
		{"empty", "", "truncated after 0 bytes"},
		{"cut", string(whole[:len(whole)/2]), "truncated after"},
		{"text", "verdict: VALID\n", "not a run record"},
		{"list", "[1, 2]", "not a run record"},
		{"null", "null", "not a run record: it has no schema"},
		{"other", `{"name": "x"}`, "not a run record: it has no schema"},
		{"zero", `{"schema": 0, "product": "x"}`, "schema 0 is unknown"},
		{"negative", `{"schema": -1, "product": "x"}`, "schema -1 is unknown"},
		{"newer", `{"schema": 3, "product": "x"}`, "schema 3 is newer than 2"},
		{"type", `{"schema": 1, "product": "x", "measured": {"ok": "many"}}`, "measured.ok"},
		{"trailing", string(whole) + "{}", "not a run record"},
	} {
		path := filepath.Join(dir, c.name+".json")
		if err := os.WriteFile(path, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := Read(path)
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), path) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}

	missing := filepath.Join(dir, "missing.json")
	if _, err := Read(missing); !errors.Is(err, fs.ErrNotExist) || strings.Count(err.Error(), missing) != 1 {
		t.Errorf("missing: %v", err)
	}
	if _, err := Read(dir); err == nil || !strings.Contains(err.Error(), "not a file") {
		t.Errorf("directory: %v", err)
	}
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(pipe); err == nil || !strings.Contains(err.Error(), "not a file") {
		t.Errorf("pipe: %v", err)
	}
	large := filepath.Join(dir, "large.json")
	if err := os.WriteFile(large, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(large, maxRecordBytes+1); err != nil { // a hole: no disk is used
		t.Fatal(err)
	}
	if _, err := Read(large); err == nil || !strings.Contains(err.Error(), "larger than the limit of 512 MiB") {
		t.Errorf("large: %v", err)
	}
}

func FuzzRead(f *testing.F) {
	whole, err := encode(sampleRun(f))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add(whole[:100])
	f.Add([]byte(`{"schema": 1, "product": "x"}`))
	f.Add([]byte(`{"schema": 1e0, "product": "", "started": "0001-01-01T00:00:00+23:59", "series": null}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := decode(data)
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("more than one line: %q", err)
			}
			return
		}
		once, err := encode(r)
		if err != nil {
			t.Fatal(err)
		}
		again, err := decode(once)
		if err != nil {
			t.Fatal(err)
		}
		twice, err := encode(again)
		if err != nil || !bytes.Equal(once, twice) {
			t.Fatalf("%v\n%s\n%s", err, once, twice)
		}
		// What was read can be used.
		if name := FileName(r); strings.ContainsAny(name, "/\x00") {
			t.Fatalf("file name %q", name)
		}
		if line := BenchLine(r); strings.ContainsAny(line, "\n\r") {
			t.Fatalf("bench line %q", line)
		}
		if err := WriteBench(io.Discard, r); err != nil {
			t.Fatal(err)
		}
	})
}

func entries(t *testing.T, dir string) (names []string) {
	t.Helper()
	all, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range all {
		names = append(names, e.Name())
	}
	return names
}

func TestFailingWriteLeavesTheOlderFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "run.json")
	r := sampleRun(t)
	if err := Write(path, r); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	check := func(name string, err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
		if got := entries(t, dir); len(got) != 1 || got[0] != "run.json" {
			t.Errorf("%s: left %q", name, got)
		}
		if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, before) {
			t.Errorf("%s: the older file changed: %v", name, err)
		}
	}

	check("full disk", writeAtomic(path, os.Rename, func(w io.Writer) error {
		if _, err := w.Write(before[:len(before)/2]); err != nil {
			return err
		}
		return syscall.ENOSPC
	}), "no space left on device")
	check("rename", writeAtomic(path, func(string, string) error { return syscall.EXDEV }, func(io.Writer) error { return nil }), "cross-device")

	bad := *r
	bad.Little = math.NaN()
	check("not a number", Write(path, &bad), "write record "+path+": json: unsupported value: NaN")
}

func TestWriteErrorsNameThePath(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	r := sampleRun(t)
	for _, path := range []string{filepath.Join(dir, "missing", "run.json"), filepath.Join(file, "run.json")} {
		if err := Write(path, r); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("Write: %v", err)
		}
	}
	if _, err := Create(file, r); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("Create: %v", err)
	}
	sub := filepath.Join(dir, "sub")
	if err := os.Mkdir(sub, 0o555); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() != 0 { // root may write anywhere
		if _, err := Create(sub, r); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("read-only directory: %v", err)
		}
	}
	// A directory under the record's name cannot be replaced.
	taken := filepath.Join(dir, "taken.json")
	if err := os.Mkdir(taken, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Write(taken, r); err == nil {
		t.Error("a directory was replaced")
	}
	if got := entries(t, dir); !slices.Equal(got, []string{"file", "sub", "taken.json"}) {
		t.Errorf("left %q", got)
	}
}

func TestFileName(t *testing.T) {
	r := &Run{Started: time.Date(2026, 1, 1, 13, 0, 0, 999, time.FixedZone("", 3600)), Knobs: Knobs{Mode: "open", Rate: 5000, Threads: 100}}
	if got := FileName(r); got != "20260101T120000-open-5000" {
		t.Error(got)
	}
	r.Knobs.Mode = "closed"
	if got := FileName(r); got != "20260101T120000-closed-100" {
		t.Error(got)
	}
	r.Knobs.Mode = "../../etc/x"
	if got := FileName(r); got != "20260101T120000-open-5000" {
		t.Error(got)
	}
}

func TestCreateNeverReplaces(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "results", "hashiraft")
	const runs = 8
	var wg sync.WaitGroup
	paths := make([]string, runs)
	for i := range runs {
		r := sampleRun(t)
		r.Knobs.Seed = uint64(i)
		wg.Go(func() {
			path, err := Create(dir, r)
			if err != nil {
				t.Error(err)
			}
			paths[i] = path
		})
	}
	wg.Wait()
	for i, path := range paths {
		r, err := Read(path)
		if err != nil || r.Knobs.Seed != uint64(i) {
			t.Errorf("run %d at %s: %v", i, path, err)
		}
	}
	want := []string{"20260101T120000-open-1000-2.json", "20260101T120000-open-1000-3.json", "20260101T120000-open-1000-4.json",
		"20260101T120000-open-1000-5.json", "20260101T120000-open-1000-6.json", "20260101T120000-open-1000-7.json",
		"20260101T120000-open-1000-8.json", "20260101T120000-open-1000.json"}
	if got := entries(t, dir); !slices.Equal(got, want) {
		t.Errorf("files %q", got)
	}
}

// A reader made today takes what a later one adds.
func TestUnknownFieldsAreIgnored(t *testing.T) {
	data, err := encode(sampleRun(t))
	if err != nil {
		t.Fatal(err)
	}
	var doc map[string]any
	if err := json.Unmarshal(data, &doc); err != nil {
		t.Fatal(err)
	}
	doc["added_later"] = 1
	if data, err = json.Marshal(doc); err != nil {
		t.Fatal(err)
	}
	if _, err := decode(data); err != nil {
		t.Error(err)
	}
}
