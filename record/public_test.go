package record

import (
	"regexp"
	"strings"
	"testing"
)

// What a record says of hosts is not in what others get, wherever it stands.
func TestPublic(t *testing.T) {
	r := sampleRun(t)
	r.Environment.Hostname = "build-7"
	r.Cluster.Nodes[0].Addr = "db1.corp.example:7000"
	r.Cluster.Nodes[0].Settings = map[string]string{"peers": "10.1.2.3:7000,[fe80::12:3]:7000", "data": "/srv/secret/raft", "batch": "64"}
	r.Cluster.Nodes[0].Disk = &Disk{Dir: "/srv/secret", P50US: 5}
	r.Cluster.Nodes[1].Host = &Environment{Hostname: "db2", Kernel: "6.6.87.2-cloud"}
	r.Clients = []Client{{Number: 1}, {Number: 2, Addr: "load2.corp.example:7000", Host: &Environment{Hostname: "load2"}, Err: "load2 is gone"}}
	r.Knobs.Product = map[string]string{"key": "/srv/secret/client.key", "client-addr": "10.1.2.3", "conns": "4"}
	r.Events = []Event{{Kind: Error, Text: "dial tcp 10.1.2.3:7000: refused by db1.corp.example, see http://wiki.corp/x and ~/notes"}}
	r.Verdict.Reasons = []Reason{{Code: "others", Text: "build-7 was busy (limit 8 %): p50/p99 at 300 requests/s, not build-77"}}
	r.Proof.Text = "db2: /var/lib/x is gone"
	r.Cluster.Nodes[0].Settings["name"] = "db2.corp.example"
	r.Latency.Histogram = "HIST/10.1.2.3/srv/secret" // whatever it looks like
	p, err := r.Public()
	if err != nil {
		t.Fatal(err)
	}
	if p.Latency.Histogram != r.Latency.Histogram {
		t.Error("the histogram is another one")
	}
	p.Latency.Histogram = ""
	data, err := encode(p)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	for _, bad := range []string{"build-7 ", "db1", "db2", "load2", "corp.example", "wiki", "10.1.2.3", "fe80", "secret", "/var", "~", "127.0.0."} {
		if strings.Contains(text, bad) {
			i := strings.Index(text, bad)
			t.Errorf("it still has %q: %q", bad, text[max(0, i-60):i+20])
		}
	}
	for _, want := range []string{"6.6.87.2-cloud", "p50/p99 at 300 requests/s, not build-77", `"batch": "64"`, `"conns": "4"`, "a node's host: a path is gone"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is gone", want)
		}
	}
	if r.Environment.Hostname != "build-7" || r.Cluster.Nodes[0].Settings["batch"] != "64" || r.Cluster.Nodes[0].Disk.Dir != "/srv/secret" {
		t.Error("the run itself was changed")
	}
	a, b := r.Identity(), p.Identity()
	delete(a, ExistingCluster)
	delete(a, "server.peers")
	delete(a, "server.data")
	delete(a, "server.name")
	delete(a, "client.key")
	delete(a, "client.client-addr")
	for _, d := range a.Differences(b) {
		if d.A != "" {
			t.Errorf("another identity: %s", d)
		}
	}
}

// A source's error may quote a name that the record has nowhere else.
func TestPublicObservations(t *testing.T) {
	const missing = "metrics of node 2 (x509: certificate is valid for vault.corp.example): set MONITOR_AT"
	r := sampleRun(t)
	r.Cluster.Foreign, r.Environment.Hostname, r.Cluster.Nodes[0].Addr = true, "term", "placement:2379"
	r.Observed = &Observed{Signals: []Signal{{Name: "term"}}, Missing: []string{missing, "10.1.2.3:2381 is slow"}}
	r.Diagnosis = &Diagnosis{Causes: []Cause{{Name: "placement", Summary: "10.1.2.3 is far", Evidence: []string{"missing: " + missing}}}}
	p, err := r.Public()
	if err != nil {
		t.Fatal(err)
	}
	data, _ := encode(p)
	if text := string(data); strings.Contains(text, "vault") || strings.Contains(text, "10.1.2.3") || strings.Count(text, "metrics of node 2: not available") != 2 {
		t.Errorf("%+v, %+v", p.Observed, p.Diagnosis)
	}
	if p.Observed.Signals[0].Name != "term" || p.Diagnosis.Causes[0].Name != "placement" {
		t.Errorf("renamed: %+v, %+v", p.Observed, p.Diagnosis)
	}
}

func TestPublicHidesTheNamesOfParts(t *testing.T) {
	const of = `consumer "secret \"1\"" of stream "secret/2"`
	r := sampleRun(t)
	r.Observed = &Observed{Signals: []Signal{{Name: "backlog", Of: of}, {Name: "requests_total", Of: "Put"}}}
	r.Diagnosis = &Diagnosis{Causes: []Cause{{Summary: of + " waits"}}, Limits: []LimitUse{{Of: of}}, Covered: "nobody reads " + of}
	p, err := r.Public()
	if err != nil {
		t.Fatal(err)
	}
	data, _ := encode(p)
	if text := string(data); strings.Contains(text, "secret") || strings.Count(text, "consumer #1 of stream #2") != 4 || p.Observed.Signals[1].Of != "Put" {
		t.Errorf("%+v, %+v", p.Observed, p.Diagnosis)
	}
}

func TestPublicOmitsHostsThatOnlyTextsName(t *testing.T) {
	const refusal, crash = "HTTP_WRITE got 503: not leader, ask zeus", "panic: hera is gone"
	r := sampleRun(t)
	r.Errors, r.Events = []RequestError{{Text: refusal, Count: 1}}, []Event{{Kind: Error, Text: refusal}}
	r.Exits, r.Proof.Text = []Exit{{Node: 1, Log: []string{crash}}}, "node 1 exited: "+crash
	r.Cluster.Nodes[0].Err = "lookup apollo: no such host"
	r.Cluster.Options = []string{"SERVER_FLAGS=--trace=ares:4317 --seeds hermes.corp,eos --level=info"}
	r.Cluster.Nodes[0].Settings = map[string]string{"seeds": "eos"}
	r.Faults = []Fault{{Line: "1s kill 1", Err: "not made: ssh: hades: connection refused"}, {Line: "2s transfer", Abandoned: "hades is behind"}}
	r.Cluster.Foreign, r.Cluster.Nodes[1].Settings = true, map[string]string{"name": "athena", "peer": "https://athena:2380"}
	p, err := r.Public()
	if err != nil {
		t.Fatal(err)
	}
	data, _ := encode(p)
	if found := regexp.MustCompile(`\b(zeus|hera|apollo|ares|hermes|eos|athena|hades)\b`).FindAllString(string(data), -1); found != nil {
		t.Errorf("it still has %q", found)
	}
	if p.Errors[0].Text != "got 503, not leader" || p.Proof.Text != "node 1 exited: panic" || !strings.HasSuffix(p.Cluster.Options[0], " --level=info") ||
		p.Faults[0].Status() != FaultNotInjected {
		t.Errorf("%+v, %s, %q", p.Errors, p.Proof.Text, p.Cluster.Options)
	}
	r.Cluster.Foreign = false
	own, _ := r.Public()
	r.Cluster.Options[0], r.Cluster.Nodes[0].Settings["seeds"] = "SERVER_FLAGS=--seeds nyx", "nyx"
	other, _ := r.Public()
	if a, b := own.Cluster.Nodes[0].Settings["seeds"], other.Cluster.Nodes[0].Settings["seeds"]; a == b || a == "eos" || b == "nyx" {
		t.Errorf("two settings became %q and %q", a, b)
	}
}
