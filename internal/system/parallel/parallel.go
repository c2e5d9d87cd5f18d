// Package parallel calls a function for all nodes or hosts at once, so that one which hangs delays no other.
package parallel

import (
	"sync"
	"sync/atomic"
)

// Map calls f for each item in a goroutine of its own, and returns the results in the items' order.
func Map[T, U any](items []T, f func(T) U) []U {
	results, _ := Try(items, func(item T) (U, error) { return f(item), nil })
	return results
}

// Try is Map for a function that can fail. A failure does not end the other calls.
func Try[T, U any](items []T, f func(T) (U, error)) ([]U, []error) {
	results, errs := make([]U, len(items)), make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { results[i], errs[i] = f(item) })
	}
	calls.Wait()
	return results, errs
}

// Bounded calls f for 0 to n-1, with at most atOnce calls at a time. It begins no call after one has
// failed, waits for those that have begun, and returns the earliest failure.
func Bounded(n, atOnce int, f func(i int) error) error {
	var next atomic.Int64
	var failure atomic.Pointer[error]
	var workers sync.WaitGroup
	for range min(n, atOnce) {
		workers.Go(func() {
			for i := int(next.Add(1) - 1); i < n && failure.Load() == nil; i = int(next.Add(1) - 1) {
				if err := f(i); err != nil {
					failure.CompareAndSwap(nil, &err)
				}
			}
		})
	}
	workers.Wait()
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}
