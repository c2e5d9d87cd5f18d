package serve

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/pprof"
	"sync"
	"time"

	"raftrig/internal/system/owned"
	"raftrig/record"
)

// recordTo writes a recording of the runtime, such as a CPU profile, to the path of a flag until
// stop is called. An empty path does nothing.
func recordTo(flag, path string, start func(io.Writer) error, end func()) (stop func() error, err error) {
	if path == "" {
		return func() error { return nil }, nil
	}
	if err := owned.Profile.Check(path); err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	f, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	if err := start(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", flag, err), f.Close())
	}
	return func() error {
		end()
		return f.Close()
	}, nil
}

// profileHeap keeps in path the heap profile of the largest live heap of this process, to
// within 5%, until stop is called. An empty path does nothing.
func profileHeap(path string) (stop func(), err error) {
	if path == "" {
		return func() {}, nil
	}
	if err := owned.Profile.Check(path); err != nil {
		return nil, fmt.Errorf("-memprofile: %w", err)
	}
	write := func() error {
		var profile bytes.Buffer
		return errors.Join(pprof.WriteHeapProfile(&profile), record.WriteFile(path, profile.Bytes()))
	}
	peak := liveHeap()
	if err := write(); err != nil {
		return nil, fmt.Errorf("-memprofile: %w", err)
	}
	stopped := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(heapInterval):
			}
			if live := liveHeap(); live > peak+peak/20 && write() == nil {
				peak = live
			}
		}
	})
	return func() { close(stopped); watching.Wait() }, nil
}
