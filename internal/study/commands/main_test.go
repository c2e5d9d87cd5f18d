package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/rogpeppe/go-internal/testscript"

	"raftrig/internal/fleet/control/controltest"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// The programs run in processes of their own: this binary, started anew under
// their names.
func TestMain(m *testing.M) {
	controltest.UseScript()
	testscript.Main(m, map[string]func(){
		"raftrig":     scriptMain,
		"fake-client": func() { os.Exit(fakeClient(os.Args[1:])) },
		"fake-record": func() { os.Exit(fakeRecord(os.Args[1:])) },
	})
}

// fakeFleet only holds a lease, and at its end empties the file that the request names as Pending.
const fakeFleet = `#!/bin/sh
[ $1 = lease ] && echo held && : >"$(LC_ALL=C grep -ao '/[[:print:]]*/temporary')"
`

func TestScripts(t *testing.T) {
	short.Skip(t, "runs make")
	published, err := filepath.Abs("../../../sweep/published")
	if err != nil {
		t.Fatal(err)
	}
	fake, _ := filepath.Abs("../engine/testdata/fake.mk")
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Setup: func(e *testscript.Env) error {
			e.Setenv("PUBLISHED", published)
			e.Setenv("TMPDIR", e.WorkDir)
			e.Setenv("FAKE_MK", fake)
			bin := filepath.Join(e.WorkDir, "bin")
			return errors.Join(os.Mkdir(bin, 0o755), os.WriteFile(filepath.Join(bin, "fleet"), []byte(fakeFleet), 0o755))
		},
	})
}

// run of a product called fake.
func fakeRun(knobs map[string]string) *record.Run {
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(knobs[name], 10, 64)
		return n
	}
	seed, _ := strconv.ParseUint(knobs["SEED"], 10, 64)
	rate := max(number("RATE"), 100)
	p50 := max(number("P50"), 500)
	if knobs["MODE"] == "open" && number("OPEN_P50") > 0 {
		p50 = number("OPEN_P50")
	}
	h := hdrhistogram.New(1, 1e12, 3)
	h.RecordValues(p50*1000, 10*rate)
	d := record.NewDistribution(h, p50*1000, 0, 0)
	run := &record.Run{
		Schema: record.Schema, Product: "fake", Started: time.Now(), MeasuredS: 10,
		Knobs: record.Knobs{
			Mode: knobs["MODE"], Rate: number("RATE"), Threads: int(number("THREADS")), Burst: int(number("BURST")),
			Arrival: "uniform", Size: 64, Lanes: 1, Seed: seed, MeasureS: 10, MaxInflight: 1000,
			Pace: "park", Idle: cmp.Or(knobs["IDLE"], "kernel"),
		},
		Cluster: record.Cluster{Topology: "local", LeaderBefore: 1, LeaderAfter: 1, Versions: map[string]string{"fake": "fake " + knobs["VERSION"]}, Nodes: []record.Node{{
			ID:       1,
			Settings: map[string]string{"max-append": cmp.Or(knobs["SETTING"], "512")},
			Build:    map[string]string{"program": cmp.Or(knobs["PROGRAM"], "a")},
			Cost:     &record.Cost{CPUS: 5, MemoryBytes: 50 << 20},
		}, {ID: 2, Err: "not asked"}}},
		Latency: d, Lag: d,
		Measured: record.Counters{Offered: 10 * rate, OK: 10 * rate},
		Verdict:  record.Verdict{Valid: true},
	}
	if limit := number("LIMIT"); limit > 0 && rate > limit {
		run.Measured.OK = 10 * limit
		run.Measured.DroppedCap = 10 * (rate - limit)
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "dropped"}, {Code: "achieved"}}}
	}
	if window, err := time.ParseDuration(knobs["MEASURE"]); err == nil {
		run.Knobs.MeasureS = window.Seconds()
	}
	if knobs["VIOLATE"] != "" {
		run.Proof = record.Proof{State: record.Violated, Text: "node 2 lost a write"}
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "violated"}}}
	}
	if knobs["SLO"] != "" {
		late := math.Pow(float64(rate)/float64(max(1, number("LIMIT"))), 8)
		run.SLO = &record.Objective{SLO: knobs["SLO"], Met: late < 1, Late: late}
		if late >= 1 && strings.Contains(knobs["FLAGS"], "-end-missed") {
			run.SLO.EndedAtS = math.Ceil(run.Knobs.MeasureS / late)
		}
	}
	if script := knobs["FAULTS"]; script != "" {
		fakeFaults(run, script, knobs)
	}
	return run
}

// fakeFaults says that the first fault of the n-th run of a plan cost n tenths of a second
// more than 1 s, and each further one a second more; the last one did not end in run 1.
// BAD and SPOILT are a run with a wrong answer, and one on a busy host; in run DEAD a
// node does not recover.
func fakeFaults(run *record.Run, script string, knobs map[string]string) {
	n := run.Knobs.Seed & 0xffff
	for i, line := range strings.Split(script, "; ") {
		outage, at := 1+float64(i)+float64(n)/10, float64(20*i)
		f := record.Fault{Line: line, Nodes: []int{1}, BegunAtS: [2]float64{at, at}, OutageS: outage, LostS: outage - 0.1}
		if recovered := outage + 1; i == 0 || n != 1 {
			f.RecoveredS = &recovered
		} else {
			f.OutageOpen = true
		}
		if strings.Contains(line, "replace") {
			f.Membership = &record.Membership{RedundantS: new(4.0)}
		}
		if i == 0 {
			f.ElectedS = new(outage - 0.05)
		}
		run.Faults = append(run.Faults, f)
	}
	run.Script = script
	run.MeasuredS = 60 + float64(n) // it ends with its script
	run.Cluster.Nodes[0].Settings["election-timeout"] = "2s"
	if number := fmt.Sprint(n); number == knobs["BAD"] {
		run.Proof = record.Proof{State: record.Violated, Text: "key 5 went back"}
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "violated"}}}
	} else if number == knobs["DEAD"] {
		run.Faults[0].Unrecovered = []record.NodeFailure{{Node: 1, Reason: "connection refused", Log: []string{"panic: bad log"}}}
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "unrecovered"}}}
	} else if number == knobs["SPOILT"] {
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "others"}}}
	}
}

func knobsOf(args []string) map[string]string {
	knobs := map[string]string{}
	for _, a := range args {
		name, value, _ := strings.Cut(a, "=")
		knobs[name] = value
	}
	return knobs
}

// fakeClient is the client of a product that exists in its records only. HOLD
// is a rate at which it waits, after it has said so in the pipe held, for a
// word in the pipe go, or for Ctrl-C.
func fakeClient(args []string) int {
	knobs := knobsOf(args)
	if knobs["FAIL"] != "" && knobs["FAIL"] == knobs["RATE"] {
		fmt.Fprintln(os.Stderr, "fake-client: no node leads")
		return 1
	}
	run := fakeRun(knobs)
	fmt.Fprintln(os.Stderr, `{"line":"fake open 10/s at qps=10","second":{"s":0,"phase":"measure"}}`)
	if root := knobs["ROOT"]; knobs["HOLD"] != "" && knobs["HOLD"] == knobs["RATE"] {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		released := make(chan struct{})
		go func() {
			os.WriteFile(filepath.Join(root, "held"), []byte("held\n"), 0)
			f, err := os.Open(filepath.Join(root, "go"))
			if err == nil {
				io.ReadAll(f)
			}
			close(released)
		}()
		select {
		case <-released:
		case <-ctx.Done():
			run.Rig.Interrupted = true
			run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "interrupted"}}}
		}
	}
	path, err := record.Create(knobs["OUT"], run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Fprintf(os.Stderr, "{\"record\":%q}\n", path)
	if !run.Verdict.Valid {
		return 3
	}
	return 0
}

// fakeRecord writes a record: fake-record FILE NAME=value...
func fakeRecord(args []string) int {
	if err := record.Write(args[0], fakeRun(knobsOf(args[1:]))); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
