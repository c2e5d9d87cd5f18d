package commands

import (
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

func TestRunsOfAnEarlierEmulatorAreNotContinued(t *testing.T) {
	for model, status := range map[int]int{0: exit.Usage, record.EmulatorModel: exit.OK} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			run.Conditions, run.Emulation = &record.Conditions{RTTUS: []float64{400}, Model: model}, &record.Emulation{}
			if len(l.made) == 0 {
				l.interrupt()
			}
		}
		const line = "compare PRODUCTS=slow RATE=500"
		l.raftrig(line).expect(exit.Interrupted)
		resumed := l.raftrig(line).expect(status)
		if status == exit.Usage && len(l.made) != 1 {
			t.Errorf("runs %q:\n%s", l.made, resumed.stderr)
		}
	}
}
