package commands

import (
	"regexp"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

func TestABThreshold(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Knobs.Idle == "patched" { // 6% less throughput
			run.Knobs.Idle, run.CarriedOver = "kernel", run.Measured.OK*6/100
		}
		if len(l.made) == 3 {
			l.interrupt()
		}
	}
	ab := func(flags string) outcome {
		return l.raftrig("ab slow B=-IDLE=patched " + flags + " MODE=closed")
	}
	ab("THRESHOLD=7%").expect(exit.Interrupted)
	ab("THRESHOLD=5%").expect(exit.Usage, "holds another plan .*THRESHOLD")
	ab("THRESHOLD=0.07").expect(0, "^8 pairs", "^B is within the threshold of 7%: ")
	ab("THRESHOLD=7% FORMAT=json").expect(0, `"slower": true`, `"threshold": \{\s+"percent": 7,\s+"result": "within"`)
	ab("THRESHOLD=5%").expect(exit.Missed, "^B exceeds the threshold of 5%: .* achieved /s.$", "side B is slower by more than 5%$")
	ab("FORMAT=json").expect(exit.Missed, "!threshold")
	for _, bad := range []string{"10", "1", "100%", "-5%", "NaN", "much"} {
		ab("THRESHOLD="+bad).expect(exit.Usage, "such as 10%")
	}
}

// On a noisy runner every run is INVALID. The tests alone decide the exit status.
func TestABOnANoisyRunner(t *testing.T) {
	l, noisy := newLab(t), true
	l.edit = func(_ study.Job, run *record.Run) {
		invalidate(run, "others")
		// The sides lose a quarter in alternate pairs, whichever of them the random order runs first.
		if isB, even := run.Knobs.Idle == "patched", len(l.made)/2%2 == 0; noisy && isB == even {
			run.CarriedOver = run.Measured.OK / 4
		}
		run.Knobs.Idle = "kernel"
	}
	ab := func(flags string) outcome { return l.raftrig("ab slow PAIRS=7 " + flags + " MODE=closed") }
	o := ab("B=-IDLE=patched THRESHOLD=10%").expect(exit.Invalid, `^The threshold of 10% is undecided for achieved /s; `, `^raftrig: the threshold of 10% is undecided; (about|over) \d+ pairs would `)
	if progress := regexp.MustCompile(`(?m)^pair [1-7] of 7, [AB]: .* INVALID others$`); len(progress.FindAllString(o.stderr, -1)) != 14 || progress.MatchString(o.stdout) {
		t.Errorf("progress:\n%s", o.stderr)
	}
	noisy = false
	ab("B=-LIMIT=2000").expect(0, "B is better in achieved", "14 of 14 runs are INVALID")
	ab("B=-LIMIT=2000 THRESHOLD=10%").expect(0, "B is within the threshold")
	ab("B=-LIMIT=500 THRESHOLD=10%").expect(exit.Missed)
	l.edit = func(_ study.Job, run *record.Run) { run.Latency = record.Distribution{} }
	ab("B=-LIMIT=2000 THRESHOLD=10% FORMAT=json").expect(exit.Invalid, "no number of pairs would decide it while p50 or p99 is missing", "!pairs_needed")
}
