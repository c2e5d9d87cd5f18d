package test

import (
	"fmt"
	"strings"
	"testing"
)

const etcdFit = `{"product":"etcd","used":1,"workload":{"durable":"synced","profile":"tuned","nodes":3,"size":64},` +
	`"p50":{"formula":{"rtts":1,"syncs":2},"range":{"max":{"rtt_ms":60,"sync_ms":6,"rate":8000}}},` +
	`"accuracy":{"p50":[{"error":0.1},{"rtt_ms":60,"sync_ms":6,"rate":8000,"error":0.2}]}}` + "\n"

// predict runs nothing, although it has the options of conditions.
func TestPredict(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.raftrig(1, "^raftrig: no fit in raftrig's published records: run ", "predict")
	r.write("figures/conditions/fits.jsonl", etcdFit, 0o644)
	r.raftrig(0, `^Predicted for RTT=20ms SYNC_LATENCY=2ms RATE=2000:$`+"\n^etcd +24 ms .* 20% / - / -$\n^There is no published fit for .*ratis", "predict")
	r.raftrig(0, "^etcd +1.8 ms .* 556/s ", "predict", "RTT=300us", "SYNC_LATENCY=600us", "THREADS=1", "CLIENT_AT=2")
	r.raftrig(0, "^etcd +floor 72 ms ", "predict", "RTT=70ms", "SYNC_LATENCY=2ms")
	r.raftrig(0, "^Predicted for ZONES=a,b,c RTT=1ms SYNC_LATENCY=2ms \n^etcd +5 ms", "predict", "ZONES=a,b,c", "SYNC_LATENCY=2ms")
	for at, want := range map[string]string{"2": "24", "b": "44"} {
		r.raftrig(0, "^etcd +"+want+" ms\nanother number of nodes than 5\ncompare .* ZONES=a,a,b,b,c RTT=20ms", "predict", "ZONES=a,a,b,b,c", "CONDITIONS=cross-region", "CLIENT_AT="+at)
	}
	r.raftrig(2, "predict takes one value", "predict", "RTT=2ms 60ms 60ms")
	r.raftrig(0, `"p50_ms": 64,`, "predict", "CONDITIONS=continental", "FORMAT=json", "PRODUCTS=etcd")
	if out := r.dry(true, " 38 ms ", "predict", "RTT=35ms", "SYNC_LATENCY=1.5ms", "RATE=5k"); strings.Contains(out, "fleet [") {
		t.Error(out)
	}

	for _, ms := range []int{10, 30, 40} {
		r.write(fmt.Sprintf("my results/hashiraft/%d.json", ms), fmt.Sprintf(`{"schema":2,"product":"hashiraft","verdict":{"valid":true},
			"knobs":{"mode":"open","arrival":"poisson","rate":2000,"size":64},"conditions":{"rtt_us":[%d],"sync_us":[2000]},
			"cluster":{"durable":"synced","nodes":[{"id":1},{"id":2},{"id":3}]},"latency":{"count":100,"percentiles":[{"rank":50,"us":%d}]}}`, 1000*ms, 2000*ms+2000), 0o644)
	}
	r.write("my results/other.json", "{}", 0o644)
	r.raftrig(0, "^hashiraft +native +42 ms +- \n^Fitted to 3 runs in my results: \nwarning: .*other.json", "predict", "RECORDS=my results")
	r.raftrig(0, `my results/hashiraft/10.json"`, "predict", "RECORDS=my results", "FORMAT=json")

	for line, want := range map[string]string{
		"predict RTT=35":            "RTT=35: 35 has no unit",
		"predict RTT=1ms,2ms,3ms":   "RTT=1ms,2ms,3ms: predict takes one value",
		"predict ZONES=a,b,a":       "ZONES=a,b,a: zone a holds a majority",
		"predict LOSS=1%":           "LOSS does not apply to predict",
		"predict THREADS=2":         "THREADS=2: predict takes either",
		"predict THREADS=1 RATE=5":  "THREADS=1: predict takes either",
		"predict RATE=0":            "RATE=0: ",
		"predict FORMAT=csv":        "FORMAT=csv: ",
		"predict RECORDS=nothing":   "RECORDS: .*nothing: no such file",
		"predict PRODUCTS=nothing":  "nothing is not a product",
		"predict compare RTT=200ms": "RTT=200ms: predict emulates nothing",
	} {
		r.raftrig(2, `\Araftrig: `+want+`.*\n\z`, strings.Fields(line)...)
	}
}

func TestPredictOnAFleet(t *testing.T) {
	t.Parallel()
	const hosts = "TRANSPORT=ssh\nTOPOLOGY=multi_az\nCLIENT=127.0.0.9\nNODE1=127.0.0.1\nNODE2=127.0.0.2\nNODE3=127.0.0.3\n"
	r := newDryRoot(t, hosts)
	r.write("figures/conditions/fits.jsonl", etcdFit, 0o644)
	r.raftrig(0, "not the fleet's: run raftrig node-rtt\ncompare .*RTT=20ms .* EMULATE=1$", "predict")
	r.write(".env", hosts+`NODE_RTT={"pairs":[{"from":1,"to":2,"p50_us":900},{"from":1,"to":3,"p50_us":480},{"from":2,"to":3,"p50_us":100}]}`+"\n", 0o644)
	r.raftrig(0, "^Predicted for RTT=0.48ms SYNC_LATENCY=2ms \nis assumed\n^    raftrig compare PRODUCTS=etcd RATE=2000 DURABLE=synced$", "predict")
	for i, host := range []string{"127.0.0.1", "127.0.0.7"} { // the later run is another fleet's
		r.write(fmt.Sprintf("results/etcd/202%d.json", i), fmt.Sprintf(`{"schema":2,"product":"etcd","knobs":{"mode":"closed"},
			"cluster":{"topology":"multi_az","nodes":[{"id":1,"addr":"%s:1","disk":{"p50_us":%d}}]}}`, host, 900+i), 0o644)
	}
	r.raftrig(0, "^Predicted for RTT=0.48ms SYNC_LATENCY=0.9ms \n^etcd +2.28 ms", "predict")
	r.raftrig(0, "compare .*RTT=0.48ms SYNC_LATENCY=3ms .* EMULATE=1$", "predict", "SYNC_LATENCY=3ms")
	r.raftrig(0, "compare .*RTT=60ms .* EMULATE=1$", "predict", "CONDITIONS=continental")
	r.raftrig(1, "real fleet", "predict", "RECORDS=results")
}
