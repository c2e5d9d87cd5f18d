package loadgen

import "math"

// never is a time that does not come.
const never = int64(math.MaxInt64)

// phase is the part of the run for which a request counts, whenever its reply comes.
type phase uint8

const (
	warmup phase = iota
	measure
)

// windowStage is how far a lane has come. It only grows.
type windowStage uint8

const (
	warmingUp windowStage = iota
	measuring
	draining
	finished // the drain is over, and the client is being closed
)

// window is a lane's measurement window, with the warm-up before it and the drain after it.
// Times are nanoseconds of the lane's clock.
//
//	origin         from                    to
//	  |-- warm-up --|-- measured window --|-- drain --|
//
// The [halt] can shorten each of the three from another goroutine.
type window struct {
	plannedWarmup, length, drainTimeout int64
	halt                                *halt

	origin, from, to int64
	stage            windowStage
	// secondEnd is when the current second of the per-second series ends.
	secondEnd int64
}

func newWindow(c Config, h *halt) *window {
	return &window{plannedWarmup: c.Warmup.Nanoseconds(), length: c.Measure.Nanoseconds(), drainTimeout: c.DrainTimeout.Nanoseconds(), halt: h}
}

func (w *window) start(origin int64) {
	w.origin, w.secondEnd = origin, origin+second
	w.from = origin + w.plannedWarmup
	w.to = w.from + w.length
}

// end is when the schedule ends: with the window, or earlier if the run is stopped.
func (w *window) end() int64 { return min(w.to, w.halt.stop.Load()) }

// drainEnd is when a drain gives up on the outstanding requests.
func (w *window) drainEnd(began int64) int64 { return min(began+w.drainTimeout, w.halt.abort.Load()) }

func (w *window) phaseAt(t int64) phase {
	if t < w.from {
		return warmup
	}
	return measure
}

// clip returns the part of an interval that lies in the window. If none does, from is not before to.
func (w *window) clip(since, until int64) (from, to int64) {
	return max(since, w.from), min(until, w.to)
}

// shortenWarmup moves the window forward if [Rig.EndWarmup] has asked for that, and returns by how much.
func (w *window) shortenWarmup() (by int64) {
	by = max(0, w.from-(w.origin+w.plannedWarmup-w.halt.warmupSaved.Load()))
	w.from, w.to = w.from-by, w.to-by
	return by
}

// open ends the warm-up if it is time, and reports whether it did. A window that was closed
// during the warm-up never opens.
func (w *window) open(now int64) bool {
	if w.stage != warmingUp || now < w.from {
		return false
	}
	w.stage = measuring
	return true
}

// close begins the drain, unless it has begun, and returns the stage before.
func (w *window) close() (was windowStage) {
	was = w.stage
	w.stage = max(was, draining)
	return was
}

func (w *window) finish() { w.stage = finished }

// enterSecond makes the second that contains now the current one, and returns its index.
func (w *window) enterSecond(now int64) int {
	index := (now - w.origin) / second
	w.secondEnd = w.origin + (index+1)*second
	return int(index)
}
