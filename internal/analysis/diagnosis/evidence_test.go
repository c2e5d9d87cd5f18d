package diagnosis

import (
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/check"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

var seed = flag.Uint64("seed", 1, "selects the evidence that is removed")

// removal takes evidence from a record.
type removal struct {
	name  string
	apply func(*record.Run)
}

// dropping removes the readings of some signals within a period.
func dropping(name string, p evidence.Period, selects func(record.Signal) bool) removal {
	return removal{fmt.Sprint(name, " ", p), func(r *record.Run) {
		if r.Observed == nil {
			return
		}
		o := *r.Observed
		o.Signals = nil
		for _, s := range r.Observed.Signals {
			if all := s; selects(s) {
				s.AtS, s.Values = nil, nil
				for i, at := range all.AtS {
					if at < p.From || at > p.To {
						s.AtS, s.Values = append(s.AtS, at), append(s.Values, all.Values[i])
					}
				}
			}
			if len(s.AtS) > 0 {
				o.Signals = append(o.Signals, s)
			}
		}
		r.Observed = &o
	}}
}

// sourceSignals are lost together when a source fails.
var sourceSignals = [][]string{
	{signals.Up, signals.Leads, signals.HasLeader, signals.Term, signals.Committed, signals.Applied, signals.Lag, signals.Revision, signals.NoSpace, signals.Corrupt, signals.Sealed},
	{signals.Syncs, signals.SyncTime, signals.SyncLongest, signals.Writes, signals.WriteTime, signals.FailedWrites, signals.Pending, signals.Peers, signals.Snapshots, signals.FailedRequests, signals.RejectedRequests},
	{signals.CPUTime, signals.Cores, signals.RunQueueTime, signals.Throttled, signals.Paused, signals.StartTime},
	{signals.MinRTT, signals.RTT, signals.SentBytes, signals.ResentBytes, signals.UnsentBytes, signals.InFlightBytes, signals.CwndBytes},
}

// removals returns each way to lose a source, a node or a signal, entirely or for a random span.
func removals(r *record.Run, random *rand.Rand) []removal {
	all := []removal{
		{"all signals", func(r *record.Run) { r.Observed = nil }},
		{"the hosts", func(r *record.Run) { r.Hosts, r.Emulation = nil, nil }},
		{"the client's seconds", func(r *record.Run) { r.Series, r.Events = nil, nil }},
		{"the first status", func(r *record.Run) { r.Cluster.LeaderBefore, r.Cluster.TermBefore = 0, 0 }},
		{"the last status", func(r *record.Run) { r.Cluster.LeaderAfter, r.Cluster.TermAfter = 0, 0 }},
	}
	add := func(name string, selects func(record.Signal) bool) {
		// A shorter span is a missed reading, which is tolerated.
		const shortest = evidence.ToleratedGap + 0.6
		from := random.Float64()*max(0, r.MeasuredS-shortest+0.2) - 0.1
		all = append(all, dropping(name, evidence.Period{From: -9, To: r.MeasuredS + 9}, selects), dropping(name, evidence.Period{From: from, To: from + shortest + 3*random.ExpFloat64()}, selects))
	}
	add("everything", func(record.Signal) bool { return true })
	for _, names := range sourceSignals {
		add("the source of "+names[0], func(s record.Signal) bool { return slices.Contains(names, s.Name) })
	}
	for node := range len(r.Cluster.Nodes) + 1 {
		add(fmt.Sprint("node ", node), func(s record.Signal) bool { return s.Node == node })
	}
	// A server has no counter for an error that has not occurred, so these are lost only with their source.
	seen := map[string]bool{signals.FailedRequests: true, signals.RejectedRequests: true}
	for i := 0; r.Observed != nil && i < len(r.Observed.Signals); i++ {
		if name, node := r.Observed.Signals[i].Name, 1+random.IntN(3); !seen[name] {
			seen[name] = true
			add(name, func(s record.Signal) bool { return s.Name == name })
			add(fmt.Sprint(name, " of node ", node), func(s record.Signal) bool { return s.Name == name && s.Node == node })
		}
	}
	return all
}

// unfounded returns a claim of a diagnosis for which the record has no evidence, or "". whole is
// the diagnosis of the complete record.
func unfounded(r *record.Run, d, whole *record.Diagnosis) string {
	readLate := func(name string, of func(node int) bool) bool {
		return r.Observed != nil && slices.ContainsFunc(r.Observed.Signals, func(s record.Signal) bool {
			return s.Name == name && of(s.Node) && slices.Max(s.AtS) >= r.MeasuredS-3
		})
	}
	for _, lag := range d.Replicas {
		own, other := func(n int) bool { return n == lag.Node }, func(n int) bool { return n != lag.Node }
		if !readLate(signals.Lag, own) && !(readLate(signals.Applied, own) && readLate(signals.Applied, other)) {
			return lagText(lag)
		}
		if lag.Entries == 0 && slices.ContainsFunc(whole.Replicas, func(was record.ReplicaLag) bool { return was.Node == lag.Node && was.BehindS > 3 }) {
			return lagText(lag)
		}
	}
	text, was, anyNode := fullText(d), fullText(whole), func(int) bool { return true }
	if strings.Contains(d.Latency, "is normal") && (d.FloorUS == 0 || r.Measured.OK == 0 && !readLate(signals.WriteTime, anyNode) ||
		strings.Contains(whole.Latency, "is high") && d.FloorUS <= whole.FloorUS) {
		return "is normal"
	}
	for _, claim := range []string{"no quorum", "no node reports", WritesRefused, "has restarted"} {
		if strings.Contains(text, claim) && !strings.Contains(was, claim) && !strings.Contains(was, "no quorum") {
			return claim
		}
	}
	if strings.Contains(was, "no quorum") && strings.Contains(text, "has a quorum, because") {
		return "a quorum"
	}
	return ""
}

func TestLessEvidenceIsNeverMoreFavorable(t *testing.T) {
	runs := map[string]*record.Run{}
	for _, s := range scenarios {
		runs[s.name] = edited(s.edit)
	}
	files, _ := filepath.Glob("testdata/*.json.gz")
	for _, file := range files {
		runs[file] = readTrimmed(t, file)
	}
	stillNone, noLongerNone := 0, 0
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		random := rand.New(rand.NewPCG(*seed, uint64(crc32.ChecksumIEEE([]byte(name)))))
		whole, all := Of(runs[name]), removals(runs[name], random)
	record:
		for _, next := range all { // each alone, and then with random others
			if random.IntN(3) > 0 || testing.Short() && random.IntN(4) > 0 { // another -seed selects others
				continue
			}
			r, before, removed := *runs[name], whole, []string(nil)
			for more := true; more; next, more = all[random.IntN(len(all))], random.IntN(2) == 0 {
				next.apply(&r)
				d := Of(&r)
				claim := unfounded(&r, d, whole)
				switch is, was := d.Causes[0].Name == None, before.Causes[0].Name == None; {
				case is && was:
					stillNone++
				case is:
					claim = None
				case was:
					noLongerNone++
				}
				if removed = append(removed, next.name); claim != "" {
					t.Errorf("%s, without %q, claims %q:\n%sbefore:\n%s", name, removed, claim, fullText(d), fullText(before))
					break record
				}
				before = d
			}
		}
	}
	if stillNone == 0 || noLongerNone == 0 {
		t.Errorf("none survived %d removals and fell to %d, want some of each", stillNone, noLongerNone)
	}
}

func TestNoRequirementPassesOnAnEmptyRecord(t *testing.T) {
	for i, o := range outcomes(evidence.Read(new(record.Run)).Derive(), working, observed) {
		if o.Result != check.NotChecked || o.text == "" {
			t.Errorf("requirement %d: %v, %q", i, o.Result, o.text)
		}
	}
}
