package rig

import (
	"testing"

	"raftrig/internal/testkit/short"
)

func TestFaultsRate(t *testing.T) {
	short.Skip(t, "runs make")
	w, err := At("..")
	if err != nil {
		t.Fatal(err)
	}
	for product, want := range map[string]int64{w.Root + "/example/dqlite": 100, "hashiraft": 0} {
		p, err := w.Product(product)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := p.FaultsRate(t.Context()); got != want || err != nil {
			t.Errorf("%s: %d, %v, want %d", product, got, err, want)
		}
	}
}

func TestFaultsRateLeavesRoomForApply(t *testing.T) {
	short.Skip(t, "runs make")
	for apply, want := range map[string]int64{"50us": 0, "1ms": 200, "1000ms": 1} {
		w, err := At("..")
		if err != nil {
			t.Fatal(err)
		}
		p, err := w.Product("hashiraft")
		if err == nil {
			p, err = p.With("APPLY=" + apply)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := p.FaultsRate(t.Context()); got != want || err != nil {
			t.Errorf("APPLY=%s: %d, %v, want %d", apply, got, err, want)
		}
	}
}
