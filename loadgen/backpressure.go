package loadgen

import "time"

// backPressure is a stopwatch for the time in which a closed loop's connection is the bottleneck:
// while the client refuses requests, while the lane fills the connection up to that point, and
// during a [transmission]. The time is part of the latency of every thread that waits, as it would
// be in a blocking write.
type backPressure struct {
	total, since int64
	running      bool
}

func (b *backPressure) read(now int64) int64 {
	if b.running {
		return b.total + max(0, now-b.since)
	}
	return b.total
}

func (b *backPressure) start(now int64) { b.total, b.since, b.running = b.read(now), now, true }

func (b *backPressure) stop(now int64) { b.total, b.running = b.read(now), false }

func (b *backPressure) add(elapsed int64) { b.total += elapsed }

// transmissionPerKiB is what a link of 1 Gbit/s takes. A lane that sends faster delays no request
// by more than such a network would, so only the time beyond this is its lag. A faster link would
// leave no room for a lane that shares its core with the servers.
const transmissionPerKiB = int64(8 * time.Microsecond)

// minTransmitted is the least size of a value that counts, because only whole KiB do.
const minTransmitted = 1 << 10

// transmission is the time for which the values that a lane sends in a row occupy the connection.
type transmission struct {
	began int64
	// allowed follows from the bytes that were sent. counted is the part of it that has elapsed.
	allowed, counted int64
}

func (t *transmission) add(bytes int) { t.allowed += int64(bytes>>10) * transmissionPerKiB }

// advance returns how much of the time since its last call was transmission.
func (t *transmission) advance(now int64) int64 {
	before := t.counted
	t.counted = min(now-t.began, t.allowed)
	return t.counted - before
}

// remainder returns the time since the beginning that advance has not returned.
func (t *transmission) remainder(now int64) int64 { return now - t.began - t.counted }
