package rig

import "sync"

// memo keeps the results of work that need not be repeated, by key. Its zero value is ready, and
// its methods may be called concurrently.
type memo[V any] struct {
	mu      sync.Mutex
	results map[string]V
}

// do returns the result that is kept for a key, or else that of work. A failure is not kept.
// work runs without the lock, so it may use the memo, and concurrent callers may each run it.
func (m *memo[V]) do(key string, work func() (V, error)) (V, error) {
	if result, done := m.get(key); done {
		return result, nil
	}
	result, err := work()
	if err == nil {
		m.set(key, result)
	}
	return result, err
}

func (m *memo[V]) get(key string) (result V, done bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	result, done = m.results[key]
	return result, done
}

func (m *memo[V]) set(key string, result V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.results == nil {
		m.results = map[string]V{}
	}
	m.results[key] = result
}

// forget drops all results.
func (m *memo[V]) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.results)
}
