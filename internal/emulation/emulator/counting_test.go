package emulator

import (
	"testing"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// A log's small syncs are rarely measured and never wait for that, until one of them was large.
func TestSampler(t *testing.T) {
	var s sampler
	at, measured, waited := instant(0), 0, 0
	for i := range 1000 {
		at += 1e6
		if _, measure := s.take(at); measure {
			measured++
			if !s.isLog() {
				waited++
			}
			s.note(disk.Write{Bytes: disk.PageSize, Again: i > 0}, !s.isLog())
		}
	}
	if measured > 20+sampleBurst || waited != 1+logStreak || s.owed != 0 {
		t.Errorf("%d measured, %d waited, %d bytes owed", measured, waited, s.owed)
	}
	s.note(disk.Write{Bytes: 5 * record.MaxIOBytes, Again: true}, false)
	if _, measure := s.take(at); !measure || s.isLog() || s.owed != 4*record.MaxIOBytes {
		t.Errorf("after a large sync: %+v", s)
	}
}
