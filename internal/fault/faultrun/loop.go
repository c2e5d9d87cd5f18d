package faultrun

import (
	"math"
	"time"
)

// never is a time that does not come.
const never = time.Duration(math.MaxInt64)

// queueLength is large enough that neither the load nor a worker waits for the loop.
const queueLength = 1000

// eventLoop is the clock and the queue of the one goroutine that owns a run's state. That goroutine
// must not block, because it times elections to within milliseconds, so it hands each blocking call
// to a worker.
//
// Any goroutine may call now, post and tryPost. The other methods belong to the loop's goroutine.
type eventLoop struct {
	origin time.Time // all times count from here
	queue  chan func()
	ended  chan struct{} // closed when the goroutine has given up the state

	workers int           // how many have not reported back
	wakeAt  time.Duration // the earliest time that due was asked for since the last wait
}

func newEventLoop() *eventLoop {
	return &eventLoop{queue: make(chan func(), queueLength), ended: make(chan struct{}), wakeAt: never}
}

func (l *eventLoop) now() time.Duration { return time.Since(l.origin) }

// post has the loop call f, unless it has ended.
func (l *eventLoop) post(f func()) {
	select {
	case l.queue <- f:
	case <-l.ended:
	}
}

// tryPost is post, but drops f rather than wait.
func (l *eventLoop) tryPost(f func()) {
	select {
	case l.queue <- f:
	default:
	}
}

// spawn calls work on a worker goroutine. The loop then calls the function that work returns, which
// is where results may be stored. It may be nil.
func (l *eventLoop) spawn(work func() (finish func())) {
	l.workers++
	go func() {
		finish := work()
		l.post(func() {
			l.workers--
			if finish != nil {
				finish()
			}
		})
	}()
}

// idle reports whether every worker has reported back.
func (l *eventLoop) idle() bool { return l.workers == 0 }

// due reports whether a time has come. If not, the next wait ends by then.
func (l *eventLoop) due(t time.Duration) bool {
	if l.now() >= t {
		return true
	}
	l.wakeAt = min(l.wakeAt, t)
	return false
}

// wakeAtOnce makes the next wait return without delay.
func (l *eventLoop) wakeAtOnce() { l.wakeAt = 0 }

// wait handles one posted function, or sleeps until something is due. It returns false if interrupt
// is closed first.
func (l *eventLoop) wait(interrupt <-chan struct{}) bool {
	timer := time.After(l.wakeAt - l.now())
	select {
	case f := <-l.queue:
		f()
	case <-timer:
	case <-interrupt:
		return false
	}
	return true
}

// forgetDeadlines begins a pass in which each part asks due for the times that it still waits for.
func (l *eventLoop) forgetDeadlines() { l.wakeAt = never }
