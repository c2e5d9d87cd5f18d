package sweepcmd

import (
	"regexp"
	"testing"

	"raftrig/internal/study"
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
		return l.sweep("ab -product slow -b IDLE=patched " + flags + " -- MODE=closed")
	}
	ab("-threshold 7%").expect(exitInterrupted)
	ab("-threshold 5%").expect(exitUsage, "holds another plan .*THRESHOLD")
	ab("-threshold 0.07").expect(0, "of 8 pairs", "^B is within the threshold of 7%: ")
	ab("-threshold 7% -format json").expect(0, `"slower": true`, `"threshold": \{\s+"percent": 7,\s+"result": "within"`)
	ab("-threshold 5%").expect(exitNo, "^B exceeds the threshold of 5%: .* achieved /s.$", "side B is slower by more than 5%$")
	ab("-format json").expect(exitNo, "!threshold")
	for _, bad := range []string{"10", "1", "100%", "-5%", "NaN", "much"} {
		ab("-threshold="+bad).expect(exitUsage, "such as 10%")
	}
}

// On a noisy runner every run is INVALID. The tests alone decide the exit status.
func TestABOnANoisyRunner(t *testing.T) {
	l, noisy := newLab(t), true
	l.edit = func(_ study.Job, run *record.Run) {
		invalidate(run, "others")
		if noisy {
			run.CarriedOver = run.Measured.OK * int64(len(l.made)*7%11) / 40
		}
	}
	ab := func(flags string) outcome { return l.sweep("ab -product slow -pairs 7 " + flags + " -- MODE=closed") }
	o := ab("-b IDLE=kernel -threshold 10%").expect(exitInvalid, `^The threshold of 10% is undecided for achieved /s; `, `^sweep ab: the threshold of 10% is undecided; (about|over) \d+ pairs would `)
	if progress := regexp.MustCompile(`(?m)^pair [1-7] of 7, [AB]: .* INVALID others$`); len(progress.FindAllString(o.stderr, -1)) != 14 || progress.MatchString(o.stdout) {
		t.Errorf("progress:\n%s", o.stderr)
	}
	noisy = false
	ab("-b LIMIT=2000").expect(0, "B differs", "14 of 14 runs are INVALID")
	ab("-b LIMIT=2000 -threshold 10%").expect(0, "B is within the threshold")
	ab("-b LIMIT=500 -threshold 10%").expect(exitNo)
	l.edit = func(_ study.Job, run *record.Run) { run.Latency = record.Distribution{} }
	ab("-b LIMIT=2000 -threshold 10% -format json").expect(exitInvalid, "no number of pairs would decide it while p50 us or p99 us is missing", "!pairs_needed")
}
