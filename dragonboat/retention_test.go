package dragonboat

import (
	"flag"
	"testing"

	"raftrig/gateway/serve"
)

// Pebble's store panics if a compaction is requested below one that is still waiting.
func TestCompactionsNeverGoBack(t *testing.T) {
	o := serve.Options{ID: 1}
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	o.LogFlags(flags)
	if err := flags.Parse([]string{"-snapshot-trailing=10"}); err != nil {
		t.Fatal(err)
	}
	m := &machine{limit: o.LogLimit()}
	var applied, snapshot uint64
	applyUpTo := func(index uint64) {
		for ; applied < index; applied++ {
			m.limit.Applied([]uint64{applied + 1}, [][]byte{{0}})
		}
	}
	// The library's index is above the state's if the last entries were not commands.
	restore := func(state, library uint64) {
		applied, snapshot = state, library
		m.limit.Restored(state)
		m.restored.Add(1)
	}
	plan := func(want uint64) {
		t.Helper()
		got := m.planCompaction(func() uint64 { return snapshot })
		if got.Validate() != nil || got.CompactionIndex != want || want == 0 && got.CompactionOverhead <= applied {
			t.Fatalf("at entry %d: %+v, want a compaction up to %d", applied, got, want)
		}
	}
	confirm := func(want bool) {
		t.Helper()
		if got := m.confirmCompaction(); got != want {
			t.Fatalf("at entry %d: confirmed %t, want %t", applied, got, want)
		}
	}

	applyUpTo(30)
	plan(20)
	confirm(true)
	plan(0)

	restore(37, 42)
	plan(0)
	confirm(true)
	applyUpTo(50)
	plan(0) // 40 is below the restored snapshot
	applyUpTo(60)
	plan(50)

	restore(90, 90) // between the request and its snapshot
	confirm(false)
	applyUpTo(110)
	plan(100)
	confirm(true)
}
