package serve

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime/pprof"
	"sync"
	"time"

	"raftrig/record"
)

// profileCPU writes a CPU profile to path until stop is called. An empty path does nothing.
func profileCPU(path string) (stop func() error, err error) {
	if path == "" {
		return func() error { return nil }, nil
	}
	f, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("-cpuprofile: %w", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(fmt.Errorf("-cpuprofile: %w", err), f.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return f.Close()
	}, nil
}

// profileHeap keeps in path the heap profile of the largest live heap of this process, to
// within 5%, until stop is called. An empty path does nothing.
func profileHeap(path string) (stop func(), err error) {
	if path == "" {
		return func() {}, nil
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
