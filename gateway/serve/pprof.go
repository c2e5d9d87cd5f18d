package serve

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/pprof"
	"time"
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

// profileHeap keeps in path the heap profile of the largest live heap, to within 5%, until
// ctx ends. An empty path does nothing.
func profileHeap(ctx context.Context, path string) error {
	if path == "" {
		return nil
	}
	write := func() error {
		var profile bytes.Buffer
		return errors.Join(pprof.WriteHeapProfile(&profile), os.WriteFile(path, profile.Bytes(), 0o644))
	}
	if err := write(); err != nil {
		return fmt.Errorf("-memprofile: %w", err)
	}
	go func() {
		for peak := uint64(0); ctx.Err() == nil; time.Sleep(heapInterval) {
			if live := liveHeap(); live > peak+peak/20 && write() == nil {
				peak = live
			}
		}
	}()
	return nil
}
