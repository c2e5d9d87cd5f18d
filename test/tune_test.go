package test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// A real search undoes a handicap, skips a value that the server refuses, and gives a command that works.
func TestTune(t *testing.T) {
	t.Parallel()
	for name, overSSH := range map[string]bool{"local": false, "ssh": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := described{newEmptyFleet(t, 3, overSSH), "hashiraft"}
			d.cleanAtEnd("hashiraft.clean")
			out := d.run(0, `^hashiraft: throughput \+\d+% with 1 change
				^-max-append=512 +1 +MaxAppendEntries=512$
				^p50 at \d+ req/s|runs at the light load are INVALID
				^leader crash: safety check passed, recovery passed
				^skipped -max-append=0: .*max-append`,
				"tune", "QUICK=1", "TRY=-max-append=0,1,512", "SERVER_FLAGS=-max-append 1 -max-rpcs-in-flight 1", "FRONTEND=common", "THREADS=500",
				"RUNS=5", "PAIRS=7", "WARMUP=0s", "MEASURE=500ms")
			command := regexp.MustCompile(`(?m)^    raftrig hashiraft (client .*) SERVER_FLAGS='(.*)'$`).FindStringSubmatch(out)
			if command == nil || command[2] != "-max-rpcs-in-flight 1 -max-append=512" {
				t.Fatalf("the command is %q in\n%s", command, out)
			}
			d.run(0, `"max-append": "512"
				"GOGC": "400"
				"SERVER_ENV.GOGC=400"`, append(strings.Fields(command[1]), "SERVER_FLAGS="+command[2], "SERVER_ENV.GOGC=400", "FORMAT=json")...)
			// The starting point of a search has the same command as a candidate that only sets a variable.
			if out := d.run(0, `"max-append": "512"`, append(strings.Fields(command[1]), "SERVER_FLAGS="+command[2], "FORMAT=json")...); strings.Contains(out, `"GOGC"`) {
				t.Error("the servers have the environment of an earlier cluster")
			}
		})
	}
}

// A setting that does not reach the servers would give "no better setting" after a whole search.
func TestTuneRefusesSettingsWithoutEffect(t *testing.T) {
	t.Parallel()
	r := newLoggingRoot(t)
	sample, err := os.ReadFile("etcd/sample.yml")
	if err != nil {
		t.Fatal(err)
	}
	r.write("my.yml", string(sample)+"backend-batch-limit: {BATCH}\n# {COMMENTED}\n", 0o644)
	r.write("mine/f", "size = {SIZE_MB}\n", 0o644)
	r.write("mine/Makefile", "PRODUCT := mine\nDURABILITIES := synced\nSIZE_MB ?= 1\nUNUSED ?= 1\nSERVER_CONFIG ?= f\nSERVER_CMD = x {config}\n"+
		"TUNABLE := UNUSED=2,3\ninclude ../common.mk\n", 0o644)
	const accepted = "pairs 3|PAIRS=3" // the next check
	for _, c := range [][2]string{
		{"braft TRY=PIPELIN=1,4", "did you mean PIPELINE"},
		{"hashiraft TRY=PIPELINE=1,4 RTT=20ms", "PIPELINE applies to braft only"},
		{"./mine", "no value of UNUSED changes how mine is started"},
		{"./mine TRY=SIZE_MB=1", "no value of SIZE_MB changes"},
		{"./mine TRY=ELECTION_TIMEOUT=1s,2s", "no value of ELECTION_TIMEOUT changes"},
		{"hashiraft SERVER_FLAGS=-verbose TRY=-verbose", "has -verbose already"},
		{"./mine TRY=--fast", "mine ignores flags"},
		{"./mine TRY=SERVER_CONFIG=f,g", "g: no such file"},
		{"./mine TRY=SIZE_MB=1,2 PAIRS=3", accepted},
		{"./mine TRY=SERVER_ENV.X=1 PAIRS=3", accepted},
		{"etcd SERVER_CONFIG=my.yml BATCH=1 TRY=BATCH=2 PAIRS=3", accepted},
		{"etcd SERVER_CONFIG=my.yml BATCH=1 TRY=COMMENTED=2", "COMMENTED: unknown option"},
		{"etcd SERVER_CONFIG=my.yml BATCH=1 TRY=--backend-batch-limit=2", "no value of --backend-batch-limit changes"},
	} {
		words := strings.Fields(c[0])
		r.raftrig(2, c[1], append([]string{words[0], "tune"}, words[1:]...)...)
	}
	r.write(".env", "# raftrig\nENDPOINTS=127.0.0.1:1\n", 0o644)
	r.raftrig(2, "ENDPOINTS names an existing cluster, but tune restarts", "etcd", "tune")
}
