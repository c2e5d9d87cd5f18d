package nats

import (
	"context"
	"time"
)

// query is a request that may outlast the reading that started it. A slow server therefore has
// only one outstanding, and is not made to repeat a login for each reading.
type query[T any] struct {
	began   time.Time
	pending chan reply[T]
	cancel  context.CancelFunc
	late    T // an answer that came after its reading had ended, until the next poll
}

type reply[T any] struct {
	value T
	err   error
}

// poll starts ask and waits for it until ctx ends. It returns errTimeout at once while an earlier
// one is outstanding, and never returns that one's answer as the current state.
func (q *query[T]) poll(ctx context.Context, limit time.Duration, ask func(context.Context) (T, error)) (none T, err error) {
	q.late = none
	if q.pending != nil {
		select {
		case r := <-q.pending:
			q.late = r.value
		default:
			return none, errTimeout
		}
	}
	detached, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	pending := make(chan reply[T], 1)
	q.began, q.pending, q.cancel = time.Now(), pending, cancel
	go func() {
		defer cancel()
		value, err := ask(detached)
		pending <- reply[T]{value, err}
	}()
	select {
	case r := <-pending:
		q.pending = nil
		return r.value, r.err
	case <-ctx.Done():
		return none, errTimeout
	}
}

func (q *query[T]) stop() {
	if q.pending != nil {
		q.cancel()
		<-q.pending
		q.pending = nil
	}
}
