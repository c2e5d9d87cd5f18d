package safety

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/listing"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// Transcript writes the operations of a violation as a product's maintainer needs them.
type Transcript struct {
	Run     *record.Run
	History *history.History
	Config  loadgen.Config
	// Levels are the product's, as [Levels] returns them.
	Levels []loadgen.Consistency
	Has    loadgen.Safety
}

// clockFormat has the precision of most logs.
const clockFormat = "15:04:05.000"

// Text lists the operations in order, with the faults among them and the last one before them.
func (t Transcript) Text(v *history.Violation) string {
	type entry struct {
		at   time.Duration
		text string
	}
	clock := func(at time.Duration) string { return t.Run.Started.Add(at).Format(clockFormat) }
	var all []entry
	for _, op := range v.Ops {
		request, reply := t.exchange(op)
		text := fmt.Sprintf("to %s: %.400s\n", target(op), secret.Quoted(request))
		if op.Return == history.Never {
			text += strings.Repeat(" ", len(clockFormat)) + "    no reply"
		} else {
			text += clock(time.Duration(op.Return)) + "    " + reply
		}
		all = append(all, entry{time.Duration(op.Call), text})
	}
	first, last := all[0].at, all[len(all)-1].at
	faults := slices.DeleteFunc(slices.Clone(t.Run.Faults), func(f record.Fault) bool {
		return f.Status() == record.FaultNotInjected || seconds(f.BegunAtS[0]) > last
	})
	for i, f := range faults {
		over := f.UndoneAtS == nil || seconds(f.UndoneAtS[1]) < first
		if over && i+1 < len(faults) && seconds(faults[i+1].BegunAtS[0]) < first {
			continue
		}
		all = append(all, entry{seconds(f.BegunAtS[0]), "fault: " + StepText(t.Run, f)})
	}
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	text := fmt.Sprintf("These operations are not linearizable. Times are the client's, on %s.\n\n", t.Run.Started.Format("2006-01-02 MST"))
	for _, e := range all {
		text += clock(e.at) + "  " + e.text + "\n"
	}
	return text
}

// StepText names a step with its nodes, and the clock time at which it was undone.
func StepText(run *record.Run, f record.Fault) string {
	text := f.Name()
	if len(f.Nodes) > 0 {
		text += ", on node " + listing.Join(f.Nodes, " and ")
	}
	if f.UndoneAtS != nil {
		text += ", until " + run.Started.Add(seconds(f.UndoneAtS[1])).Format(clockFormat)
	}
	return text
}

func seconds(s float64) time.Duration { return time.Duration(s * 1e9) }

func target(op history.Op) string {
	if op.Node == 0 {
		return "the leader"
	}
	return fmt.Sprint("node ", op.Node)
}

// exchange rebuilds a request and its reply. A history keeps only their key and value.
func (t Transcript) exchange(op history.Op) (request, reply string) {
	h := t.History
	level, size, inspected := t.sentAs(op)
	request, value := fmt.Sprintf("%v read of key %d", level, op.Key), fmt.Sprintf("the value of write %d", op.Value-h.First)
	if op.Kind == history.Write {
		request = fmt.Sprintf("write %d, to key %d", op.Value-h.First, op.Key)
	}
	if inspected {
		request = fmt.Sprintf("the safety check's inspection of key %d", op.Key)
	} else if t.Has.Transcribe != nil {
		request, value = t.Has.Transcribe(op, level, size)
	}
	switch {
	case op.Kind == history.Write:
		return request, "acknowledged"
	case op.Value == 0:
		return request, "no such key"
	case op.Value == history.Damaged:
		return request, "a value that was never written"
	case op.Value <= h.First || op.Value > h.Last:
		return request, "a value of another run"
	}
	return request, fmt.Sprintf("%.100s", value)
}

// sentAs returns an operation's read level and the size of its value. The probe has its own size,
// and its markers and the check after the load read at the strongest level.
func (t Transcript) sentAs(op history.Op) (level loadgen.Consistency, size int, inspected bool) {
	h, c := t.History, t.Config
	level, size = c.Consistency, (&loadgen.Wiring{Size: c.Size, Sizes: c.Sizes}).SizeOf(op.Value)
	if int64(op.Key) >= h.Keys {
		size = min(c.Size, probeSize)
	}
	afterLoad := op.Kind != history.Write && time.Duration(op.Call) > seconds(t.Run.Knobs.WarmupS+t.Run.MeasuredS+t.Run.DrainedS)
	if (afterLoad || int64(op.Key) >= h.Keys+h.Probe.Keys) && len(t.Levels) > 0 {
		level = t.Levels[0]
	}
	return level, size, afterLoad && t.Has.Inspector != nil
}
