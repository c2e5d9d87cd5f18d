package loadgen

import (
	"cmp"

	"raftrig/internal/workload"
)

// maxWatched bounds the writes whose events a lane waits for. Further ones count as having none.
const maxWatched = 1 << 20

// verbMeter measures a workload's requests of the measured window by verb, and the time from each
// write to its watch event. It is the client's [workload.Observer].
type verbMeter struct {
	rec     *recorder
	witness *witness           // nil without a history
	watched map[uint64]watched // by the write's number
}

// watched is a write whose event has not come.
type watched struct {
	start int64 // of its latency
	acked bool
}

func newVerbMeter(rec *recorder, w *witness) *verbMeter {
	return &verbMeter{rec: rec, witness: w, watched: map[uint64]watched{}}
}

// observer is nil without a workload.
func (v *verbMeter) observer() workload.Observer {
	if v == nil {
		return nil
	}
	return v
}

// submitting is called before Client.Submit, and submitted after it.
func (v *verbMeter) submitting(op Operation, start int64) {
	if op.Kind == Write && len(v.watched) < maxWatched {
		v.watched[op.Number] = watched{start: start}
	}
}

func (v *verbMeter) submitted(op Operation, accepted bool) {
	if accepted {
		v.rec.verbs.sent[op.Verb]++
	} else {
		delete(v.watched, op.Number)
	}
}

// completed records the end of a request. A write with an unknown outcome may still have an
// event, but the drain does not wait for it.
func (v *verbMeter) completed(s *slot, c *Completion) {
	if c.Outcome == OK {
		v.record(s.verb, c.At-s.start)
	}
	if c.Conflict {
		v.rec.verbs.conflicts++
	}
	switch w, ok := v.watched[s.number]; {
	case !ok:
	case c.Conflict || c.Outcome == Failed:
		delete(v.watched, s.number)
	case c.Outcome == OK:
		v.watched[s.number] = watched{start: w.start, acked: true}
		v.rec.verbs.awaited++
	}
}

func (v *verbMeter) record(verb workload.Verb, latency int64) {
	h := v.rec.cur.breakdown.byVerb[verb]
	_ = h.RecordValue(min(max(0, latency), h.HighestTrackableValue()))
}

// Delivered implements workload.Observer.
func (v *verbMeter) Delivered(number uint64, at int64) {
	w, ok := v.watched[number]
	if !ok {
		return
	}
	delete(v.watched, number)
	v.record(workload.Watch, at-w.start)
	if w.acked {
		v.rec.verbs.awaited--
	}
}

// Contradicted implements workload.Observer.
func (v *verbMeter) Contradicted(text string) {
	if v.witness != nil {
		v.witness.disorder = cmp.Or(v.witness.disorder, text)
	}
}
