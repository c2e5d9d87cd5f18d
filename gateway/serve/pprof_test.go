package serve

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestHeapProfileFollowsThePeak(t *testing.T) {
	path := filepath.Join(t.TempDir(), "heap.pprof")
	if _, err := profileHeap(filepath.Join(os.DevNull, "heap.pprof")); err == nil || !strings.Contains(err.Error(), "-memprofile") {
		t.Errorf("a path that cannot be written: %v", err)
	}
	runtime.GC()
	stop, err := profileHeap(path)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	large := make([]byte, 64<<20+liveHeap()/10)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		runtime.GC()
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("no profile after the heap grew: %v", err)
		}
	}
	runtime.KeepAlive(large)
}
