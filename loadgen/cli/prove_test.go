package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
	"raftrig/record/requests"
)

// A file that did not find room is not taken for a whole one later.
func TestHalfAFileIsRemoved(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run"+history.Extension)
	err := writeFile(path, func(w io.Writer) error {
		io.WriteString(w, "half")
		return io.ErrShortWrite
	})
	if _, stat := os.Stat(path); !errors.Is(err, io.ErrShortWrite) || !os.IsNotExist(stat) {
		t.Errorf("%v, then %v", err, stat)
	}
}

// The numbers of a run are behind those of the one before, however short that was.
func TestRunsShareNoNumbers(t *testing.T) {
	now := time.Date(2026, 12, 17, 0, 0, 0, 0, time.UTC)
	if a, b := firstWrite(now), firstWrite(now.Add(time.Millisecond)); a%requests.ChunkBits != 0 || b-a < loadgen.MaxRate/1000+loadgen.MaxLanes*requests.ChunkBits {
		t.Errorf("%d and %d", a, b)
	}
}

// Who takes most nodes' logs at once has had the promise of a log in memory.
func TestForgotten(t *testing.T) {
	calm := 20.0
	fault := func(line string, nodes ...int) record.Fault { return record.Fault{Line: line, Nodes: nodes} }
	died := func(f record.Fault, nodes ...int) record.Fault { f.Ended = nodes; return f }
	healed := func(f record.Fault) record.Fault { f.CalmAtS = &calm; return f }
	at := func(s float64, f record.Fault) record.Fault { f.BegunAtS[0] = s; return f }
	changed := func(line string, added, removed int) record.Fault { // 5 s after it began
		m := &record.Membership{Added: added, Removed: removed}
		if added > 0 {
			m.PromotedS = new(5.0)
		}
		if removed > 0 {
			m.RemovedS = new(5.0)
		}
		return record.Fault{Line: line, Membership: m}
	}
	for name, c := range map[string]struct {
		durable string
		faults  []record.Fault
		want    bool
	}{
		"two at once":           {record.Memory, []record.Fault{fault("calm kill leader,follower for 5s", 3, 1)}, true},
		"two at once, written":  {record.Written, []record.Fault{fault("calm kill leader,follower for 5s", 3, 1)}, false},
		"one":                   {record.Memory, []record.Fault{fault("calm kill leader for 5s", 3)}, false},
		"two cut off":           {record.Memory, []record.Fault{fault("calm cut leader,follower for 5s", 3, 1)}, false},
		"two that overlap":      {record.Memory, []record.Fault{fault("10s kill 1 for 5s", 1), fault("12s kill 2 for 5s", 2)}, true},
		"one was not made":      {record.Memory, []record.Fault{fault("10s kill 1 for 5s", 1), {Line: "12s kill 2 for 5s", Nodes: []int{2}, Err: "not made: no such process"}}, false},
		"one twice":             {record.Memory, []record.Fault{fault("10s kill 1 for 5s", 1), fault("17s kill 1 for 5s", 1)}, false},
		"two with calm between": {record.Memory, []record.Fault{healed(fault("10s kill 1 for 5s", 1)), fault("calm kill 2 for 5s", 2)}, false},
		"two ended by pauses":   {record.Memory, []record.Fault{died(fault("10s pause 1,2 for 10s", 1, 2), 1, 2)}, true},

		"two of five":         {record.Memory, []record.Fault{changed("0s add", 4, 0), at(6, changed("6s add", 5, 0)), at(20, fault("20s kill 1,2 for 5s", 1, 2))}, false},
		"the only voter":      {record.Memory, []record.Fault{changed("0s remove 3", 0, 3), at(6, changed("6s remove 2", 0, 2)), at(20, fault("20s kill 1 for 5s", 1))}, true},
		"one was replaced":    {record.Memory, []record.Fault{fault("0s kill 3", 3), at(1, changed("1s replace 3", 4, 3)), at(20, fault("20s kill 1 for 5s", 1))}, false},
		"two during a change": {record.Memory, []record.Fault{changed("0s replace 2", 4, 2), at(1, fault("1s kill 1,2 for 5s", 1, 2))}, true},
	} {
		run := &record.Run{Faults: c.faults}
		run.Cluster.Durable, run.Cluster.Nodes = c.durable, make([]record.Node, 3)
		if _, got := forgotten(run); got != c.want {
			t.Errorf("%s: %v", name, !c.want)
		}
	}
}
