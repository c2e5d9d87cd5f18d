package test

import (
	"path/filepath"
	"testing"

	"raftrig/record"
)

// A second client and a fault script learn during the run when its warm-up ends.
func TestAllPartsOfARunFollowItsWarmup(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	r.make(true, "", "hashiraft.up")
	cmd, out := r.command("hashiraft.client", "CLIENTS=2", "MODE=open", "RATE=400", "WARMUP=1s", "WARM_JIT=1", "MEASURE=2s", "FAULTS=1s rate 2x for 1s; 2s transfer")
	_ = cmd.Run() // a busy machine may make it INVALID
	records, _ := filepath.Glob(r.path("results/hashiraft/*-open-400*.json"))
	if len(records) != 1 {
		t.Fatalf("%v\n%s", records, out)
	}
	got, err := record.Read(records[0])
	if err != nil {
		t.Fatal(err)
	}
	warmup := got.Knobs.WarmupS
	if !got.Settling.Awaited || got.Settling.Unsettled != "" || len(got.Spikes) != 1 || len(got.Faults) != 1 || len(got.Clients) != 2 {
		t.Fatalf("%+v, spikes %+v, faults %+v\n%s", got.Settling, got.Spikes, got.Faults, out)
	}
	// Without the news, either would wait for the warm-up's limit.
	if got.Spikes[0].AtS != warmup+1 || got.Faults[0].BegunAtS[0] < warmup+2 || got.Faults[0].BegunAtS[0] > warmup+25 || got.Clients[1].Measured.Offered < 600 {
		t.Errorf("after a warm-up of %g s: spikes %+v, faults %+v, clients %+v\n%s", warmup, got.Spikes, got.Faults, got.Clients, out)
	}
}
