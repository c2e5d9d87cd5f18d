package safety

import (
	"fmt"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

func transcribe(op history.Op, level loadgen.Consistency, size int) (request, value string) {
	return fmt.Sprint(op.Kind, " ", level, " ", size), "v"
}

func TestTranscript(t *testing.T) {
	const s = int64(time.Second)
	step := func(line string, at float64) record.Fault {
		return record.Fault{Line: line, Nodes: []int{2}, BegunAtS: [2]float64{at, at}, UndoneAtS: &[2]float64{at + 1, at + 1}}
	}
	h := &history.History{Header: history.Header{First: 100, Last: 200, Keys: 5, Probe: history.Probe{Keys: 1}}, Ops: []history.Op{
		{Call: 5 * s, Return: 6 * s, Value: 113, Key: 5},
		{Call: 20 * s, Return: 21 * s, Key: 5, Kind: history.Read, Node: 2},
	}}
	_, v := h.Check()
	tr := Transcript{History: h, Config: loadgen.Config{Size: 4096, Consistency: loadgen.Lease}, Levels: []loadgen.Consistency{loadgen.Linearizable}, Run: &record.Run{
		Started: time.Date(2027, 1, 2, 10, 0, 0, 0, time.UTC), MeasuredS: 10,
		Faults: []record.Fault{step("1s pause 2 for 1s", 1), step("3s cut 2 for 1s", 3), step("7s kill 2 for 1s", 7), step("30s pause 2 for 1s", 30)},
	}}
	want := `These operations are not linearizable. Times are the client's, on 2027-01-02 UTC.

10:00:03.000  fault: cut 2 for 1s, on node 2, until 10:00:04.000
10:00:05.000  to the leader: write 13, to key 5
10:00:06.000    acknowledged
10:00:07.000  fault: kill 2 for 1s, on node 2, until 10:00:08.000
10:00:20.000  to node 2: linearizable read of key 5
10:00:21.000    no such key
`
	if got := tr.Text(v); got != want {
		t.Error(got)
	}
	tr.Has = loadgen.Safety{Transcribe: transcribe}
	if request, _ := tr.exchange(h.Ops[0]); request != "0 lease 64" {
		t.Errorf("the probe's write: %s", request)
	}
}
