package commands

import (
	"testing"

	"raftrig/internal/study"
	"raftrig/record"
)

func TestChooseHasReadsAndWritesApart(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		kind := func(us string) record.Kind {
			return record.Kind{Latency: fakeRun(map[string]string{"P50": us, "RATE": "1000"}).Latency}
		}
		run.Knobs.Reads, run.Knobs.Consistency = 0.7, "linearizable"
		run.Kinds = map[string]record.Kind{"writes": kind("4500"), "reads": kind("1200")}
		run.Conditions, run.Cluster.Durable = &record.Conditions{RTTUS: []float64{1e3}, SyncUS: []float64{2e3}}, record.Synced
	}
	const choose = "choose PRODUCTS=fast TURNS=9 ONLY=rate SLO=p99<5ms READS=0.7"
	l.raftrig(choose).expect(0, "^product +requests +req/s", `^fast +all +\S+k .* 500 us +500 us `,
		`^fast +writes +4.50 ms \(1.50\) +4.50 ms$`, `^fast +reads +1.20 ms \(1.20\) +1.20 ms$`, "Floor of writes: 3.00 ms. Floor of reads: 1.00 ms.")
	l.raftrig(choose+" FORMAT=json").expect(0, `"half": {\s+"writes": {\s+"p50_us": 4500,[^}]+"floor_us": 3000\s+},\s+"reads": {\s+"p50_us": 1200,[^}]+"floor_us": 1000\s`)
}
