package disk

import "raftrig/record"

// clockTick is the resolution of a file's modification time on ext4 at HZ=250, in nanoseconds.
const clockTick = 4e6

// journal counts the commits of a file system like ext4. One is in progress at a time, and all syncs
// that arrive meanwhile share the next.
type journal struct {
	// The latest commit lasts from start to end.
	start, end int64
}

// operations returns those that a sync which requires a commit has to pay for.
func (j *journal) operations(at int64) int64 {
	if at < j.start {
		return 0
	}
	return record.JournalIOs
}

// commit schedules one for a sync that has paid for it.
func (j *journal) commit(at, duration int64) {
	j.start = max(at, j.end)
	j.end = j.start + duration
}
