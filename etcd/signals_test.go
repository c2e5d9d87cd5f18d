package etcd_test

import (
	"slices"
	"strings"
	"testing"

	"raftrig/etcd"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// The names and labels of the metrics are those of a real server.
func TestDiagnoseSignals(t *testing.T) {
	c := clustertest.Start(t, anyRelease(t, "--metrics", "extensive"))
	observe := func() []signals.Sample {
		samples, _ := loadgen.CapabilitiesOf(c.Sys).Observation.Observe(signals.Closing(t.Context()))
		return slices.DeleteFunc(samples, func(x signals.Sample) bool { return x.Node != 1 })
	}
	call := func(method string, request []byte) {
		c.Until(method, func() string {
			if _, err := etcd.Ask(t.Context(), c.Sys, 1, method, request); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	call("KV/Put", etcd.Field(1, "a"))
	call("KV/Range", etcd.Field(1, "a"))
	if _, err := etcd.Ask(t.Context(), c.Sys, 1, "KV/Put", nil); err == nil {
		t.Fatal("a put without a key was accepted")
	}
	if err := etcd.Compact(t.Context(), c.Sys, 2); err != nil {
		t.Fatal(err)
	}
	call("Maintenance/Defragment", nil)
	positive := []string{
		signals.Requests + "Put", signals.RequestTime + "Put", signals.RequestTime + "Range", signals.RejectedRequests + "Put: InvalidArgument",
		signals.Writes, signals.Reads, signals.ClientSentBytes, signals.ClientReceivedBytes, signals.Keys, signals.Compactions, signals.Defrags,
		signals.DefragTime, signals.OpenFiles, signals.OpenFilesLimit, signals.LiveBytes,
	}
	present := []string{
		signals.RequestLongest + "Put", signals.WriteLongest, signals.SlowReadIndexes, signals.Watchers, signals.SlowWatchers, signals.WatchEvents,
		signals.ExpiredLeases, signals.FailedProposals, signals.StateSyncLongest, signals.StalledSyncs, signals.CompactionPause, signals.Defragmenting,
		signals.CollectionLongest, signals.SendFailures,
	}
	c.Until("every signal", func() string {
		got := map[string]float64{}
		for _, x := range observe() {
			if got[x.Name+x.Of] = x.Value; x.Of == "Status" {
				t.Fatalf("raftrig's own requests count as traffic: %+v", x)
			}
		}
		positive = slices.DeleteFunc(positive, func(name string) bool { return got[name] > 0 })
		present = slices.DeleteFunc(present, func(name string) bool { _, ok := got[name]; return ok })
		return strings.Join(slices.Concat(positive, present), ", ")
	})
}
