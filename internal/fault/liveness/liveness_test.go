package liveness

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

func span(from, to float64) Span { return Span{time.Duration(from * 1e9), time.Duration(to * 1e9)} }

// scene is 100 s in which node 1 of three leads term 2 and serves, with a timeout of 1 s.
type scene struct {
	Evidence
	writes []Write
}

type edit func(*scene)

type testCase struct {
	name, want string // the beginning of "result: text"
	edits      []edit
}

func with(edits ...edit) []edit { return edits }

func expect(t *testing.T, rule func(*Evidence) record.Property, cases []testCase) {
	t.Helper()
	for _, c := range cases {
		s := &scene{Evidence: Evidence{Timeout: time.Second, Durable: record.Written, Voters: []int{1, 2, 3}, End: 100 * time.Second, Polls: map[int]Polls{}}}
		for at := time.Duration(0); at < s.End; at += 100 * time.Millisecond {
			now := Span{at, at + time.Millisecond}
			s.writes = append(s.writes, Write{now, true})
			for id := 1; id <= 5; id++ {
				s.Polls[id] = append(s.Polls[id], Poll{now, State{Responds: true, Leads: id == 1, Term: 2}, uint64(at)})
			}
		}
		for _, edit := range c.edits {
			edit(s)
		}
		s.Writes = slices.Values(s.writes)
		if got := rule(&s.Evidence); !strings.HasPrefix(got.Result+": "+got.Text, c.want) {
			t.Errorf("%s: got %s: %s\nwant %s", c.name, got.Result, got.Text, c.want)
		}
	}
}

func inject(f fault.Fault, from, to float64) edit {
	return func(s *scene) {
		s.Steps = append(s.Steps, Step{Fault: f, Line: string(f.Kind), Span: span(from, to), Certain: span(from, to)})
	}
}

func step(kind fault.Kind, from, to float64, nodes ...int) edit {
	return inject(fault.Fault{Kind: kind, Nodes: nodes}, from, to)
}

func cut(from, to float64, way fault.Way, node int, others ...int) edit {
	return inject(fault.Fault{Kind: fault.Cut, Way: way, Nodes: []int{node}, Others: others}, from, to)
}

func polls(from, to float64, change func(*Poll), nodes ...int) edit {
	return func(s *scene) {
		for _, id := range nodes {
			some := s.Polls[id].within(span(from, to))
			for i := range some {
				change(&some[i])
			}
		}
	}
}

func silent(from, to float64, nodes ...int) edit {
	return polls(from, to, func(p *Poll) { *p = Poll{Span: p.Span} }, nodes...)
}

func stuck(from, to float64, nodes ...int) edit {
	return polls(from, to, func(p *Poll) { p.Applied = uint64(from * 1e9) }, nodes...)
}

func term(from float64, n uint64, nodes ...int) edit {
	return polls(from, 100, func(p *Poll) { p.Term = n }, nodes...)
}

func refused(from, to float64) edit {
	return func(s *scene) {
		for i, w := range s.writes {
			s.writes[i].Acknowledged = w.Acknowledged && !w.overlaps(span(from, to))
		}
	}
}

func outage(from, to float64) edit {
	return func(s *scene) { refused(from, to)(s); stuck(from, to, 1, 2, 3, 4, 5)(s) }
}

func stalled(from, to float64) edit {
	return func(s *scene) { s.Stalls = append(s.Stalls, span(from, to)) }
}

func durable(d string) edit { return func(s *scene) { s.Durable = d } }

func TestExcusedOutage(t *testing.T) {
	reworded := func(e *Evidence) record.Property {
		p := e.serves()
		p.Text = "other words"
		return record.Property{Result: p.Result, Text: cmp.Or(ExcusedOutage(record.Proof{Serves: p}), "no excuse")}
	}
	kill, long := step(fault.Kill, 10, 40, 1), outage(10, 40)
	expect(t, reworded, []testCase{
		{"backlog", "not checked: other words", with(kill, refused(10, 40))},
		{"overload", "not checked: other words", with(kill, long, refused(5, 8))},
		{"stalled client", "not checked: other words", with(kill, long, stalled(15, 30))},
		{"never had a quorum", "not checked: no excuse", with(step(fault.Kill, 10, 100, 1, 2), outage(10, 100))},
		{"violation", "failed: no excuse", with(kill, long)},
	})
}

func TestServes(t *testing.T) {
	kill, long := step(fault.Kill, 10, 40, 1), outage(10, 40)
	five := func(s *scene) { s.Voters = []int{1, 2, 3, 4, 5} }
	expect(t, (*Evidence).serves, []testCase{
		{"failover", "passed: within 10 election timeouts (10s); periods checked: 2, with a minority down: 1", with(kill, outage(10, 19))},
		{"no failover", "failed: nodes [2 3] were a connected majority, but acknowledged no write for 30.0 s from 10.0 s", with(kill, silent(10, 40, 1), long)},
		{"late failover", "failed", with(kill, outage(10, 25))},
		{"stops later", "failed", with(kill, outage(80, 100))},
		{"longer timeout", "passed", with(kill, long, func(s *scene) { s.Timeout *= 4 })},
		{"large state", "passed", with(kill, long, func(s *scene) { s.Transfer = time.Minute })},
		{"second fault with a minority down", "failed: nodes [1 2]", with(step(fault.Kill, 5, 60, 3), step(fault.Pause, 10, 12, 1), long)},
		{"isolated leader", "failed", with(cut(10, 40, fault.Both, 1, 2, 3), long)},
		{"isolated by two steps", "failed", with(cut(10, 40, fault.Both, 1, 2), cut(10, 40, fault.Both, 3, 1), long)},
		{"partial partition", "passed", with(cut(10, 40, fault.Both, 1, 2), long)},
		{"one-way partition", "passed", with(cut(10, 40, fault.In, 1), long)},
		{"client partitioned", "passed", with(kill, cut(10, 40, fault.Both, 2, 0), long)},
		{"stalled disk", "passed", with(step(fault.StallDisk, 10, 40, 1), long)},
		{"no quorum", "passed", with(step(fault.Kill, 10, 40, 1, 2), long)},
		{"three of five", "failed: nodes [3 4 5]", with(five, step(fault.Kill, 10, 40, 1, 2), long)},
		{"one of two", "passed", with(step(fault.Remove, 5, 6, 3), func(s *scene) { s.Steps[0].Removed = 3 }, kill, long)},
		{"backoff", "passed", with(step(fault.Cut, 10, 30, 1, 2), outage(10, 55))},
		{"beyond backoff", "failed", with(step(fault.Cut, 10, 30, 1, 2), outage(10, 65))},
		{"never had a quorum", "not checked: no healthy", with(step(fault.Kill, 10, 100, 1, 2), outage(10, 100))},
		{"backlog", "not checked: the nodes may", with(kill, refused(10, 40))},
		{"overload", "not checked: the cluster was overloaded", with(kill, long, refused(5, 8))},
		{"spike", "not checked: a spike", with(step(fault.Spike, 9, 11), kill, long)},
		{"drained spike", "failed", with(step(fault.Spike, 3, 5), kill, long)},
		{"starved node", "not checked: a node or", with(kill, long, silent(15, 30, 2))},
		{"stalled client", "not checked: a node or", with(kill, long, stalled(15, 30))},
		{"brief stalls", "failed", with(kill, long, stalled(15, 16), silent(20, 21, 2))},
		{"only reads", "not checked: the load has too few", with(kill, long, func(s *scene) { s.writes = nil })},
		{"log in memory", "not checked: DURABLE=memory", with(kill, long, durable(record.Memory))},
		{"corrupted member", "not checked: a node may stop", with(step(fault.Corrupt, 3, 4, 2), kill, long)},
	})
}

// Zone a holds a majority, so Raft promises service only while that zone is up and reachable.
func TestServesWithZones(t *testing.T) {
	script := func(text string) edit {
		steps, err := fault.Parse("0s "+text, 5)
		if err == nil {
			steps, err = steps.InZones([]string{"a", "a", "a", "b", "c"})
		}
		if err != nil {
			t.Fatal(err)
		}
		f, _ := steps[0].Resolve([]int{1, 2, 3, 4, 5}, nil, 1)
		return func(s *scene) {
			s.Voters = []int{1, 2, 3, 4, 5}
			inject(f, 10, 40)(s)
			outage(10, 40)(s)
		}
	}
	var cases []testCase
	for text, want := range map[string]string{
		"kill zone a": "passed", "pause zone a": "passed", "cut zone a": "passed",
		"cut zone a from nodes": "failed: nodes [1 2 3] were", "kill zone b,zone c": "failed: nodes [1 2 3] were", "cut zone b": "failed: nodes [1 2 3 5] were",
	} {
		cases = append(cases, testCase{text, want, with(script(text))})
	}
	expect(t, (*Evidence).serves, cases)
}

func TestKeepsLeader(t *testing.T) {
	away, deposed, pause := cut(10, 16, fault.Both, 3, 1, 2), term(17, 9, 1, 2, 3), step(fault.Pause, 10, 16, 3)
	expect(t, (*Evidence).keepsLeader, []testCase{
		{"pre-vote", "passed", with(away)},
		{"raised its term, on a busy host", `failed: node 1 lost its leadership of term 2, 1.0 s after the end of "cut": node 3 had raised its term to 3`,
			with(away, term(12, 3, 3), deposed, refused(9, 18))},
		{"declared", "not checked: the servers are not declared", with(away, term(12, 3, 3), deposed, func(s *scene) { s.NoPreVote = true })},
		{"deposed while committing", "failed", with(pause, silent(10, 16, 3), deposed, refused(17, 19))},
		{"stalled leader", "not checked: the leader may", with(away, deposed, refused(16, 19))},
		{"won a pre-vote as it left", "not checked: the leader may", with(away, refused(9, 10), term(10.2, 3, 3), deposed)},
		{"much later election", "passed", with(away, term(40, 3, 1, 2, 3))},
		{"earlier election", "not checked: no follower", with(away, term(15, 3, 1, 2), deposed)},
		{"brief absence", "not checked: no follower", with(cut(15, 16, fault.Both, 3))},
		{"never rejoined", "not checked: no follower", with(away, stuck(10, 100, 3))},
		{"partial partition", "not checked: no follower", with(cut(10, 16, fault.Both, 3, 1), deposed)},
		{"transfer meanwhile", "not checked: no follower", with(pause, step(fault.Transfer, 11, 12, 3), deposed)},
		{"the next step deposes it", "passed", with(away, step(fault.Transfer, 16.8, 17, 2), deposed)},
		{"the leader was away", "not checked: no follower", with(cut(10, 16, fault.Both, 1), deposed)},
	})
}

func TestRecovers(t *testing.T) {
	exit := func(log ...string) edit {
		return func(s *scene) { s.Exits = append(s.Exits, record.Exit{Node: 2, Step: s.Steps[0].Line, Log: log}) }
	}
	absent := func(s *scene) { s.Absences = []Absence{{Node: 2, At: 100 * time.Second, Text: "absent"}} }
	busy := func(s *scene) { s.BusyHost = true }
	spare := func(s *scene) { s.Voters = []int{1, 3, 4} }
	kill, panics := step(fault.Kill, 10, 15, 2), exit("started", "panic: index 7 is out of range", "goroutine 1")
	expect(t, (*Evidence).recovers, []testCase{
		{"returns", "passed", with(kill)},
		{"Go", `failed: node 2 exited after "kill": panic: index 7 is out of range`, with(kill, panics, busy)},
		{"Rust", `failed: node 2 exited after "kill": thread 'a' panicked at a.rs:1:2: gap`, with(kill, exit("thread 'a' panicked at a.rs:1:2:", "gap"))},
		{"last line", "failed", with(kill, exit("ratis-server: bad log"))},
		{"joins during a fault", "not checked", with(step(fault.Kill, 10, 15, 1, 3, 4), panics, spare, silent(0, 20, 2))},
		{"has joined before it", "failed", with(step(fault.Kill, 10, 15, 1, 3, 4), panics, spare, silent(0, 5, 2))},
		{"joins undisturbed", "failed", with(step(fault.Add, 10, 15, 2), panics, spare, silent(0, 20, 2))},
		{"killed by the host", "not checked", with(kill, exit("[ERROR] heartbeat failed"))},
		{"out of memory", "not checked", with(kill, exit("fatal error: runtime: out of memory"))},
		{"watchdog", "not checked", with(step(fault.Pause, 10, 25, 2), exit("aeron-server: service interval exceeded"))},
		{"full disk", "not checked", with(step(fault.FillDisk, 10, 15, 2), panics)},
		{"another's full disk", "failed", with(step(fault.FillDisk, 10, 15, 1), panics)},
		{"later full disk", "failed", with(kill, step(fault.FillDisk, 30, 35, 2), panics)},
		{"corrupted", "not checked", with(step(fault.Corrupt, 10, 15, 2), panics, absent, silent(10, 100, 2))},
		{"power without syncs", "not checked", with(step(fault.PowerOff, 10, 15, 1), panics)},
		{"power with syncs", "failed", with(step(fault.PowerOff, 10, 15, 2), panics, durable(record.Synced))},
		{"stuck", "failed: absent", with(kill, absent, stuck(10, 100, 2), busy)},
		{"slow", "not checked: the node was still", with(kill, absent)},
		{"idle", "not checked", with(kill, absent, stuck(50, 100, 1, 2, 3), func(s *scene) { s.End /= 2 })},
		{"overload", "not checked", with(kill, absent, stuck(10, 100, 2), refused(2, 100))},
		{"starved leader", "not checked", with(kill, absent, stuck(10, 100, 2), silent(20, 90, 1))},
		{"failed change", "not checked", with(step(fault.Add, 10, 1000, 2), absent, stuck(10, 100, 2))},
		{"does not start", "failed", with(kill, absent, silent(10, 100, 2))},
		{"starts on a busy host", "not checked", with(kill, absent, silent(10, 100, 2), busy)},
		{"hangs on a busy host", "failed", with(kill, absent, silent(30, 100, 2), busy)},
		{"all are silent", "not checked", with(kill, absent, silent(30, 100, 1, 2, 3))},
		{"data vanished", "failed", with(kill, absent, busy, polls(15, 100, func(p *Poll) { p.State = State{Empty: true} }, 1, 2, 3))},
	})
}

func TestElectionTimeout(t *testing.T) {
	for setting, want := range map[string]time.Duration{"1.5s": 1500 * time.Millisecond, "4s to 9s": 4 * time.Second, "": 0, "-1s": 0} {
		if got := ElectionTimeout(setting); got != want {
			t.Errorf("%q: got %v, want %v", setting, got, want)
		}
	}
}

func TestRecoveryNeedsEvidence(t *testing.T) {
	kill := step(fault.Kill, 10, 20, 3)
	expect(t, (*Evidence).recovers, []testCase{
		{"seen again", "passed", with(kill)},
		{"never polled", "not checked: node 1 was not seen", with(kill, func(s *scene) { s.Polls = nil })},
		{"not seen again", "not checked: node 3 was not seen", with(kill, func(s *scene) { s.Polls[3] = s.Polls[3][:100] })},
		{"stuck afterwards", "not checked: node 3 is stuck", with(kill, func(s *scene) { s.Behind = []string{"node 3 is stuck"} })},
	})
}
