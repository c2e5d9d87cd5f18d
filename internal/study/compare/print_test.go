package compare

import (
	"strings"
	"testing"

	"raftrig/internal/render"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// subjectOf has runs at a floor of 11 ms, with 2,000 syncs and 20,000 packets per 2,000 requests.
func subjectOf(name string, p50MS float64, edits ...func(*record.Run)) *study.Subject {
	s := &study.Subject{Name: name}
	for _, edit := range edits {
		run := replayed(made{rate: 2000, value: p50MS})[0]
		run.Measured.OK, run.Conditions = 2000, &record.Conditions{RTTUS: []float64{1e3}, SyncUS: []float64{10e3}}
		run.Cluster = record.Cluster{Durable: record.Synced, LeaderBefore: 1, LeaderAfter: 1, Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}}
		run.Emulation = &record.Emulation{Packets: 20_000, Bytes: 600_000, Syncs: []record.NodeSyncs{{Count: 2000}}}
		edit(run)
		s.Results = append(s.Results, study.Result{Result: engine.Result{Run: run, Row: ladder.FromRun(run)}, Subject: s, Kind: moderate})
	}
	return s
}

func written(t *testing.T, format string, subjects ...*study.Subject) string {
	var out strings.Builder
	if err := render.Write(&out, format, (&Strategy{Rate: 2000, subjects: subjects}).Result()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func printed(t *testing.T, p50MS float64, edit func(*record.Run)) string {
	return written(t, "md", subjectOf("a", p50MS, edit))
}

// mixed makes 70% of a run's requests reads.
func mixed(level string, writesMS, readsMS float64) func(*record.Run) {
	kind := func(ms float64) record.Kind {
		return record.Kind{Latency: replayed(made{rate: 1, value: ms})[0].Latency}
	}
	return func(r *record.Run) {
		r.Knobs.Reads, r.Knobs.Consistency = 0.7, level
		r.Kinds = map[string]record.Kind{"writes": kind(writesMS), "reads": kind(readsMS)}
	}
}

func expect(t *testing.T, text string, want ...string) {
	t.Helper()
	for _, w := range want {
		if w, unwanted := strings.CutPrefix(w, "!"); strings.Contains(text, w) == unwanted {
			t.Errorf("%q (unwanted: %v) in:\n%s", w, unwanted, text)
		}
	}
}

func TestReadsAndWritesHaveTheirOwnFloors(t *testing.T) {
	expect(t, printed(t, 22, func(*record.Run) {}), "| a | - | 22 / 22 (2.00) |", "| 1 | 10 | 300 |", "Floor: 11 ms.", "per write", "!reads", "!requests", "!profile")
	expect(t, printed(t, 1.86, mixed("lease", 16.5, 0.3)), "| a | reads | - | 0.3 / 0.3 |", "!Floor of reads")
	onlyReads := func(r *record.Run) { r.Knobs.Reads, r.Knobs.Consistency = 1, "linearizable" }
	expect(t, printed(t, 1.86, onlyReads), "| a | reads | - | 1.86 / 1.86 (1.86) | - | - | 1 | 10 | 300 |", "!writes", "!| all |")

	s := subjectOf("a", 1.86, mixed("linearizable", 16.5, 1.2))
	expect(t, written(t, "md", s), "70% of the requests are linearizable reads. Floor of writes: 11 ms. Floor of reads: 1 ms.", "per request", "!per write")
	expect(t, written(t, "csv", s), "product,requests,", "a,all,-,1.86 / 1.86,-,-,1,10,300\na,writes,-,16.5 / 16.5 (1.50),,,,,\na,reads,-,1.2 / 1.2 (1.20),,,,,\n")
	expect(t, strings.Join(strings.Fields(written(t, "json", s)), ""), "!_per_write",
		`"writes":{"p50_us":16500,"p99_us":16500,"floor_us":11000}`, `"reads":{"p50_us":1200,"p99_us":1200,"floor_us":1000}`)
}

func TestApplyIsASettingAndNoDeparture(t *testing.T) {
	applying := func(r *record.Run) {
		r.Cluster.Options, r.Cluster.Nodes[0].Settings = []string{"APPLY=1ms"}, map[string]string{record.ApplyUS: "1000"}
	}
	expect(t, printed(t, 24, applying), "DURABLE=synced, APPLY=1ms. Floor: 12 ms.", "!departs")
}

// The median of the mix would call b faster, and hide that its writes are slower.
func TestReadsAndWritesAreRankedApart(t *testing.T) {
	a := subjectOf("a", 4, mixed("linearizable", 12, 3))
	for level, reads := range map[string]string{
		"linearizable": "At 2k req/s, the read median is lowest with b (1.5 ms); a takes 2.00 times as long.",
		"local":        "The reads are not ranked, because their levels differ: b local, a linearizable.",
	} {
		const writes = "At 2k req/s, the write median is lowest with a (12 ms); b takes 2.00 times as long."
		b := subjectOf("b", 2, mixed(level, 24, 1.5))
		expect(t, written(t, "text", b, a), writes, reads)
		expect(t, (&Strategy{Rate: 2000, subjects: []*study.Subject{b, a}}).Answer(), writes+" "+reads)
	}
}

func TestRepeatsHaveAMedianPerKind(t *testing.T) {
	s := subjectOf("a", 2, mixed("linearizable", 22, 3), mixed("linearizable", 33, 1), mixed("linearizable", 11, 2))
	expect(t, written(t, "md", s), "| writes | - | 22 / 22 (2.00) |", "| reads | - | 2 / 2 (2.00) |")
}

func TestChangedSettingsAreNamed(t *testing.T) {
	changed := func(r *record.Run) { r.Cluster.Options = []string{"DURABLE=synced", "PIPELINE=16"} }
	expect(t, printed(t, 22, changed), "a departs from its profile: PIPELINE=16.")
}
