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

func TestSweepsAndGroupsSeparateReadsFromWrites(t *testing.T) {
	for line, want := range map[string][]string{
		"RATES=200,500 REPEATS=1":      {`^fast +writes( +12 / 12 \(1.09\)){2}$`, `^slow +reads( +2 / 2 \(2.00\)){2}$`, `^Floor of writes: 11(\.0)? ms\.$`, `^Floor of reads: 1(\.00)? ms\.$`},
		"RAFT_GROUPS=1,16 ONLY=active": {`^Writes and reads`, `^fast +16 +12 +1.1 +2 +2$`},
	} {
		l := newLab(t)
		l.raftrig("compare PRODUCTS=slow,fast "+line).expect(0, "!(?i)writes and reads")
		l.edit = func(_ study.Job, run *record.Run) {
			run.Conditions = &record.Conditions{RTTUS: []float64{1e3}, SyncUS: []float64{10e3}}
			run.Cluster.Durable, run.Cluster.Nodes = record.Synced, append(run.Cluster.Nodes[:1], record.Node{ID: 2}, record.Node{ID: 3})
			run.Knobs.Reads, run.Knobs.Consistency = 0.7, "linearizable"
			run.Kinds = map[string]record.Kind{
				"writes": {Latency: fakeRun(map[string]string{"P50": "12000"}).Latency}, "reads": {Latency: fakeRun(map[string]string{"P50": "2000"}).Latency},
			}
		}
		l.raftrig("compare PRODUCTS=slow,fast READS=0.7 "+line).expect(0, want...)
	}
}
