package loadgen

import (
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"raftrig/internal/workload"
	"raftrig/record"
	"raftrig/record/history"
)

// watching is a client and its clock. A request takes as many milliseconds as its Verb's number,
// and an event 30 ms. Every tenth update meets a conflict.
type watching struct {
	w            Wiring
	now, updates int64
	events       [][2]int64 // number and time

	lose             uint64 // the event of one write in so many
	full, leaderless int64  // until then
}

func (c *watching) Now() int64   { return c.now }
func (c *watching) Ready() bool  { return c.now >= c.leaderless }
func (c *watching) Flush()       {}
func (c *watching) Poll() int    { return 0 }
func (c *watching) Close() error { return nil }

func (c *watching) Wait(until int64) int {
	for c.now = until; len(c.events) > 0 && c.events[0][1] <= until; c.events = c.events[1:] {
		for range 2 { // a duplicate must not make up for a loss
			c.w.Observer.Delivered(uint64(c.events[0][0]), c.events[0][1])
		}
	}
	return 0
}

func (c *watching) Submit(id uint32, op Operation) bool {
	if c.now < c.full {
		return false
	}
	done := Completion{At: c.now + int64(op.Verb)*1e6}
	if op.Verb == workload.Update {
		c.updates++
		done.Conflict = c.updates%10 == 0
	}
	if op.Kind == Write && !done.Conflict && (c.lose == 0 || op.Number%c.lose != 0) {
		c.events = append(c.events, [2]int64{int64(op.Number), c.now + 30e6})
	}
	c.w.Complete(id, done)
	return true
}

var kubernetesConfig = Config{
	Workload: workload.Kubernetes, Reads: workload.Reads, Size: 64, Keys: 10, Seed: 1,
	Mode: Open, Rate: 2000, Burst: 1, MaxInflight: 4000, Lanes: 2, Measure: 4 * time.Second, DrainTimeout: 2 * time.Second,
}

func runWatching(t *testing.T, cfg Config, opt Options, like watching) *Result {
	t.Helper()
	opt.Virtual = func(int) Clock { return new(like) }
	rig, err := New(cfg, func(w Wiring) (Client, error) {
		c := w.Clock.(*watching)
		c.w = w
		return c, nil
	}, opt)
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func milliseconds(op record.Operation, rank float64) string {
	p, _ := op.Latency.At(rank)
	return fmt.Sprintf("%s%.0f", p.Bound(), p.US/1e3)
}

func TestOperationsAndConflicts(t *testing.T) {
	res := runWatching(t, kubernetesConfig, Options{}, watching{})
	run, got := res.Run, ""
	for i, op := range run.Operations {
		got += fmt.Sprintf("%s %s; ", op.Name, milliseconds(op, 100))
		if want := 8000 * workload.Verbs[i].Share(); i < 4 && math.Abs(float64(op.OK)-want) > 3*math.Sqrt(want) {
			t.Errorf("%d of %s, want about %.0f", op.OK, op.Name, want)
		}
	}
	if want := "update 1; create 2; get 3; list 4; watch 30; "; got != want {
		t.Errorf("maxima in ms: %s, want %s", got, want)
	}
	update, create, watch := run.Operations[0], run.Operations[1], run.Operations[4]
	writes := update.OK - update.Conflicts + create.OK
	if update.Conflicts < 400 || run.Measured.OK != 8000 || run.Latency.Count != 8000 {
		t.Errorf("%d conflicts, %d latencies, %+v", update.Conflicts, run.Latency.Count, run.Measured)
	}
	if h := res.History; run.AckedTotal != writes || watch.OK != writes || int64(h.Acked.Len()) != writes || h.Unknown.Len() != 0 {
		t.Errorf("%d writes, but %d acknowledged, %d in the history, and %d events", writes, run.AckedTotal, h.Acked.Len(), watch.OK)
	}
	kinds := map[history.Kind]int64{}
	for _, op := range res.History.Ops {
		kinds[op.Kind]++
	}
	if kinds[history.Write] != writes-create.OK || kinds[history.Read] != 8000-writes {
		t.Errorf("a conflict is a read, and a create has no key: %v", kinds)
	}
}

func TestWatchTailOmitsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		client watching
		want   string
	}{
		"lost events":   {watching{lose: 50}, "30 >= 2000 true"},
		"no leader":     {watching{leaderless: second / 2}, "30 >= 2000 false"},
		"back-pressure": {watching{full: second / 2}, "30 530 false"},
		"never sent":    {watching{full: never}, ">= 2000 >= 2000 false"},
	} {
		run := runWatching(t, kubernetesConfig, Options{}, c.client).Run
		watch := run.Operations[4]
		if got := fmt.Sprint(milliseconds(watch, 50), " ", milliseconds(watch, 100), " ", watch.Missing > 0); got != c.want {
			t.Errorf("%s: p50, maximum, missing: %s, want %s", name, got, c.want)
		}
		_, before := Rejudge(&run)
		run.Operations[4].Unserved++
		if _, after := Rejudge(&run); len(after) != len(before)+1 {
			t.Errorf("%s: an edited count: %q, before %q", name, after, before)
		}
		var n []int64
		for _, op := range run.Operations {
			n = append(n, op.Latency.Count+op.Latency.Beyond)
		}
		if n[0]+n[1]+n[2]+n[3] != 8000 || n[4] != n[0]+n[1]-run.Operations[0].Conflicts {
			t.Errorf("%s: the operations count %v", name, n)
		}
	}
}

func TestOperationsOfSeveralClients(t *testing.T) {
	cfg, client := kubernetesConfig, watching{lose: 50}
	alone := runWatching(t, cfg, Options{}, client).Run
	var other finishedClient
	cfg.Clients, cfg.Client = 2, 1
	runWatching(t, cfg, Options{Hand: func(p *Part) {
		back, err := cfg.Part(p.Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		other = append(other, back)
	}}, client)
	cfg.Client = 0
	if shared := runWatching(t, cfg, Options{Others: []Other{other}}, client).Run; !reflect.DeepEqual(shared.Operations, alone.Operations) {
		t.Errorf("two clients: %+v\none: %+v", shared.Operations, alone.Operations)
	}
}
