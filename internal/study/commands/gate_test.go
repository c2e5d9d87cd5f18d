package commands

import (
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/fault"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/record"
)

func TestStatusOfAFaultScript(t *testing.T) {
	ok, failed := record.Property{Result: record.Passed}, record.Property{Result: record.Failed, Text: "the evidence"}
	edits := map[string]func(*record.Run){
		"busy":   func(r *record.Run) { invalidate(r, "others") },
		"unmade": func(r *record.Run) { invalidate(r, "unmade") },
		"stray":  func(r *record.Run) { invalidate(r, "stray") },
		"skipped": func(r *record.Run) {
			r.Faults = []record.Fault{{Line: "calm transfer", Err: "unsupported", Skipped: true}}
		},
		"unchecked": func(r *record.Run) { r.Proof.State = record.Unchecked },
		"waits": func(r *record.Run) {
			r.Script, r.Faults, r.Proof = "1s wait", nil, record.Proof{State: record.Held, Writes: ok, Replicas: ok, History: ok}
		},
		"outage": func(r *record.Run) { r.Proof.Serves = failed },
		"stale":  func(r *record.Run) { r.Proof.History = failed },
		"lost":   func(r *record.Run) { r.Proof.Writes, r.Proof.Lost = failed, 1 },
		"partly": func(r *record.Run) {
			r.Proof.Replicas = record.Property{Result: record.NotChecked, Code: proof.Unobservable, Text: "no digest"}
		},
		"suspected": func(r *record.Run) {
			r.Proof.Writes = record.Property{Result: record.NotChecked, Code: proof.Suspected, Text: "why"}
		},
	}
	for line, want := range map[string]int{
		"busy:": 3, "busy: UNTIMED=0": 3, "busy: UNTIMED=1": 0, "waits: UNTIMED=1 FAULTS=@ROOT/wait": 0,
		"busy lost: UNTIMED=1": 1, "busy stale: UNTIMED=1": 1, "busy outage: UNTIMED=1": 1,
		"outage:": 1, "busy outage:": 1, "outage: FAIL_ON=safety": 0,
		"partly: UNTIMED=1": 3, "partly: FAIL_ON=safety": 3, "partly: FAIL_ON=writes,history,liveness UNTIMED=1": 0,
		"unchecked: UNTIMED=1": 3, "unmade: UNTIMED=1": 3, "stray: UNTIMED=1": 3, "skipped: UNTIMED=1": 3,
		"stale:": 1, "stale: FAIL_ON=history": 1, "stale: FAIL_ON=writes": 0, "stale: FAIL_ON=recovers": 1,
		"busy stale: FAIL_ON=writes": 3, "busy stale: FAIL_ON=writes UNTIMED=1": 0,
		"lost: FAIL_ON=recovers": 1, "suspected:": 3, "suspected: FAIL_ON=recovers": 3,
	} {
		t.Run(line, func(t *testing.T) {
			names, args, _ := strings.Cut(line, ":")
			l := newLab(t)
			l.write("wait", "1s wait")
			l.edit = func(_ study.Job, r *record.Run) {
				r.Proof = record.Proof{State: record.Held, Writes: ok, Replicas: ok, History: ok, Serves: ok, KeepsLeader: ok, Recovers: ok}
				for name := range strings.FieldsSeq(names) {
					edits[name](r)
				}
				if proof.Violated(r) {
					r.Verdict = record.Verdict{Reasons: append(r.Verdict.Reasons, record.Reason{Code: record.Violated})}
				}
			}
			for _, replay := range []string{"", "1"} { // the second command finds the stored runs
				t.Setenv("RAFTRIG_REPLAY", replay)
				l.raftrig("faults slow REPEATS=2" + args).expect(want)
			}
			if want == 0 && len(l.made) != 2 {
				t.Errorf("runs: %v", l.made)
			}
		})
	}
}

func TestDefaultScriptsKeepToTheDurability(t *testing.T) {
	for args, kills := range map[string]bool{
		"DURABLE=memory": false, "QUICK=1 DURABLE=memory": false, "DURABLE=written": true, "QUICK=1": true,
		"DURABLE=memory FAULTS=@ROOT/mine": true,
	} {
		l, load := newLab(t), ""
		l.write("mine", fault.DefaultScript)
		l.edit = func(job study.Job, _ *record.Run) { load = job.Load.String() }
		o := l.raftrig("faults slow REPEATS=1 " + args).expect(0)
		if regexp.MustCompile("kill|fill-disk").MatchString(load) != kills || !strings.Contains(load, "cut leader") ||
			strings.Contains(o.stderr, "skipped: calm kill leader for 10s: requires DURABLE=written") == kills {
			t.Errorf("%s: %s\n%s", args, load, o.stdout)
		}
	}
}
