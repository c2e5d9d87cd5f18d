package run_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"os/exec"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/run"
	"raftrig/record"
)

// samples has values of each option that affects a run, separated by "|". Empty is not set.
var samples = map[string]string{
	"MODE": "open|closed", "THREADS": "|8|17", "RATE": "150|1k|100..300", "BURST": "|3", "ARRIVAL": "|poisson", "MAX_INFLIGHT": "|77",
	"WARMUP": "0|0.35|1001ms", "WARM_JIT": "|1", "MEASURE": "1|1.001s", "DRAIN_TIMEOUT": "|250ms", "PACE": "spin|park", "IDLE": "poll|kernel",
	"SIZE": "|16k|64:90,4k:10", "KEYS": "|7|10k", "KEY_DIST": "|zipf", "PRELOAD": "|yes", "READS": "|0|0.001%|90%|1", "CONSISTENCY": "|local",
	"CHECK_READS": "|linearizable",
	"READ_FROM":   "|nearest|all", "HISTORY": "|0|all", "LANES": "|2", "CLIENTS": "|2", "CONNS": "|4", "LEADER": "|0|2", "SEED": "1|18446744073709551615",
	"SLO": "|p99<5ms|p50<1.5ms,rate>10", "FAULTS": "|10s kill leader for 10s; calm cut leader from nodes for 8s", "FLAGS": "|-batch 9|-max-lag-p99 20% -max-gc-pause 700us",
	"CLUSTER": "|5", "NON_VOTERS": "||1", "SPARES": "|1",
	"CONDITIONS": "|cross-region", "RTT": "|35ms|1234us", "JITTER": "||300us", "LOSS": "||0.1%", "BANDWIDTH": "||1.5Gbit", "SYNC_LATENCY": "|0|1.5ms", "CLIENT_AT": "||2",
	"DISK":    "||gp3|500iops,20MB/s,p99=9ms,stall=1s/90s",
	"APPLY":   "|50us|1.5ms",
	"DURABLE": "|memory|Synced", "FRONTEND": "|common", "PROFILE": "|stock", "UNTIMED": "|1", "ELECTION_TIMEOUT": "|500ms", "SNAPSHOT_EVERY": "|10k", "DATA_DIR": "|/mnt/my disk",
	"SERVER_FLAGS": "|-max-batch 1|-x='a' \"$HOME\" `b` $(c); \\ * ~ #!", "SERVER_ENV.NAME": "|a b",
}

// notSettings say where a run takes place or reports to, or what it may touch.
var notSettings = strings.Fields(`OUT HDR_OUT METRICS INSPECT DEGRADED FOREIGN EMULATE TRANSPORT NODE1 NODE1_PRIVATE NODE1_ZONE
	CLIENT CLIENT_PRIVATE CLIENT_ZONE SSH_USER SSH_KEY SSH_OPTS REMOTE_DIR FLEET_ARCH NETNS NODE_DISK NODE_RTT`)

// recordOf validates options as a command line does, and returns the record of their run.
func recordOf(t *testing.T, words []string) *record.Run {
	var given []option.Var
	for _, word := range words {
		v, _ := option.ParseVar(word)
		given = append(given, v)
	}
	product := option.Product{Name: "etcdraft"}
	if slices.Contains(words, "WORKLOAD=kubernetes") {
		product.Name = "etcd"
	}
	problems, err := option.Selection{Commands: []string{"up", "client", "stop"}, Products: []option.Product{product}}.Check(given)
	vars, errResolve := option.Canonical(product, given)
	if problems != nil || err != nil || errResolve != nil {
		t.Fatal(words, problems, err, errResolve)
	}
	values, knobs, servers := map[string]string{}, []string{}, []string{}
	for _, v := range vars {
		if values[v.Name] = v.Value; option.IsKnob(v.Name) || v.Name == "WORKLOAD" {
			knobs = append(knobs, v.String())
		} else if option.Lookup(v.Name).Group == option.Server {
			servers = append(servers, v.String())
		}
	}
	number := func(name string) int {
		n, _ := strconv.Atoi(cmp.Or(values[name], option.Lookup(name).Default, "1"))
		return n
	}
	if groups := values["RAFT_GROUPS"]; groups != "" {
		knobs = slices.Insert(knobs, 0, "-want-groups", groups) // a real run learns it from the nodes
	}
	r := run.Simulate(t, append(strings.Fields(values["FLAGS"]), knobs...), number("CLIENTS"))
	nodes := number("CLUSTER") + number("NON_VOTERS")
	for i := range nodes {
		r.Cluster.Nodes = append(r.Cluster.Nodes, record.Node{ID: i + 1, NonVoter: i >= number("CLUSTER")})
	}
	r.Product, r.Cluster.Topology, r.Cluster.Options, r.Cluster.Addresses = product.Name, "local", servers, nodes+number("SPARES")
	if r.Conditions, err = conditions.Parse(func(name string) string { return values[name] }, nodes); err != nil {
		t.Fatal(err)
	}
	return r
}

func settingsOf(r *record.Run) string {
	text, _ := json.Marshal([]any{r.Knobs, r.Cluster, r.Conditions, r.Script, r.SLO, r.JIT, r.Verdict.Limits})
	return string(text)
}

// Every setting survives the trip from a record through a shell and the parsers to a record.
func TestRepeatKeepsEverySetting(t *testing.T) {
	random, seen := rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	for i := range 63 {
		values := map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(samples)) {
			choices := strings.Split(samples[name], "|")
			values[name] = choices[random.IntN(len(choices))]
		}
		if values["MODE"] == "closed" {
			values["RATE"], values["FAULTS"] = "", ""
		} else if values["FAULTS"] != "" {
			values["RATE"] = "150"
		}
		if i == 0 { // a preset is repeated by its name only if nothing overrides it
			for _, name := range conditions.Names {
				values[name] = ""
			}
			values["CONDITIONS"] = "cross-region"
		}
		if i == 62 {
			for _, name := range strings.Fields("READ_FROM KEYS LEADER CONNS NON_VOTERS SPARES PROFILE") {
				values[name] = ""
			}
			values["RAFT_GROUPS"], values["ACTIVE_GROUPS"] = "16", "4"
		} else if i >= 60 {
			for _, name := range strings.Fields("READS CONSISTENCY READ_FROM FRONTEND") {
				values[name] = ""
			}
			values["WORKLOAD"], values["SERVER_CONFIG"] = "kubernetes", []string{"", "/etc/my etcd.yml"}[i%2]
		}
		if values["SYNC_LATENCY"] == "0" {
			values["DISK"] = ""
		}
		if values["RTT"] == "" {
			values["JITTER"] = ""
		} else if values["CLUSTER"]+values["NON_VOTERS"] == "" {
			values["RTT"] += ",60ms,2ms"
		}
		if i%5 == 1 {
			voters, _ := strconv.Atoi(cmp.Or(values["CLUSTER"], "3"))
			values["ZONES"] = "b,a,c,a,b"[:2*voters-1] + strings.Repeat(",c", len(values["NON_VOTERS"]))
		}
		var words []string
		for _, name := range slices.Sorted(maps.Keys(values)) {
			if values[name] != "" {
				words = append(words, name+"="+values[name])
			}
		}
		first := recordOf(t, words)
		line, lacks := repeat.Command(first)
		options, ok := strings.CutPrefix(line, "raftrig "+first.Product+" up client stop ")
		out, err := exec.Command("sh", "-c", `printf '%s\n' `+options).Output()
		if !ok || err != nil || lacks != nil {
			t.Fatal(line, lacks, err)
		}
		again := strings.Split(strings.TrimSpace(string(out)), "\n")
		if want, got := settingsOf(first), settingsOf(recordOf(t, again)); got != want {
			t.Fatalf("%q is repeated by\n%s\n got %s\nwant %s", words, line, got, want)
		}
		for _, word := range again {
			v, _ := option.ParseVar(word)
			seen[v.Name] = true
		}
		for field, value := range reflect.ValueOf(first.Knobs).Fields() {
			seen[field.Name] = seen[field.Name] || !value.IsZero()
		}
	}
	for _, o := range slices.Concat(option.Load.Options, option.Server.Options, option.Conditions.Options, option.Fleet.Options) {
		if !seen[o.Name] && (o.AppliesTo("up") || o.AppliesTo("client")) && !slices.Contains(notSettings, o.Name) {
			t.Errorf("no command repeats %s: declare it in record/knobs.go and add it to samples, or list it in notSettings", o.Name)
		}
	}
	for field := range reflect.TypeFor[record.Knobs]().Fields() {
		if !seen[field.Name] && field.Name != "PaceReason" {
			t.Errorf("no sample sets Knobs.%s", field.Name)
		}
	}
}
