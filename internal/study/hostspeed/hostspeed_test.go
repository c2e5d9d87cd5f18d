package hostspeed

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
)

// A leader that did not wait for its followers would still give a plausible time.
func TestAWriteCrossesAllNodes(t *testing.T) {
	var messages atomic.Int64
	r := relay{work: func() { messages.Add(1) }}
	leader, err := r.start()
	defer r.stop(leader)
	for n := range int64(20) {
		if err := errors.Join(err, send(leader), receive(leader)); err != nil || messages.Load() != 5*(n+1) {
			t.Fatalf("write %d: %d messages, %v", n+1, messages.Load(), err)
		}
	}
}

func TestMeasure(t *testing.T) {
	before := runtime.GOMAXPROCS(0)
	if c, err := measure(t.Context(), 5, compute); err != nil || c.WriteUS <= 0 || runtime.GOMAXPROCS(0) != before {
		t.Errorf("%+v, %v, %d processors", c, err, runtime.GOMAXPROCS(0))
	}
	ctx, cancel := context.WithCancel(t.Context())
	if c, err := measure(ctx, 1e6, cancel); !errors.Is(err, context.Canceled) || c.WriteUS != 0 {
		t.Errorf("interrupted: %+v, %v", c, err)
	}
}

func TestPublished(t *testing.T) {
	dir := t.TempDir()
	if c, err := Published(dir); err != nil || c.WriteUS != 0 {
		t.Errorf("no file: %+v, %v", c, err)
	}
	read := func(text string) (Calibration, error) {
		path := filepath.Join(dir, "conditions/host.jsonl")
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
		return Published(dir)
	}
	const first = `{"write_us":900}` + "\n"
	if c, err := read(first + `{"write_us":300}` + "\r\n" + `{"write_us":310}`); err != nil || c.WriteUS != 310 {
		t.Errorf("%+v, %v", c, err)
	}
	for _, bad := range []string{`{}`, `{"write_us":-1}`, `{"write_us":3`} {
		if _, err := read(first + bad); err == nil || !strings.Contains(err.Error(), "host.jsonl:2") {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
