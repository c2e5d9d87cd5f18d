package sweepcmd

import (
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
