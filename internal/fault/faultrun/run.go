package faultrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// settled is for how long all has to be well to be calm, and requests to be answered
	// as before to be served again.
	settled = 2 * time.Second
	// Calm is how long a script waits for that if the state is small: see Limit.
	Calm = time.Minute
	// slowestTransfer is the rate, in bytes per second, at which a node must load the state.
	slowestTransfer = 2 << 20
	// Making is how long it may take to make a fault, or to undo it.
	Making = 30 * time.Second

	// How often the nodes are asked: for a new leader all the time, else so that it does
	// not keep them busy.
	askForLeader = 5 * time.Millisecond
	askForCalm   = 100 * time.Millisecond
	askPerGroup  = 250 * time.Microsecond
	// A question waits so long for nodes that do not answer; for a new leader, longer on
	// a slow network or host.
	leaderTimeout = 25 * time.Millisecond
	calmTimeout   = 500 * time.Millisecond
	longTimeout   = 2 * time.Second
)

// Options of a Run.
type Options struct {
	Script fault.Script
	Maker  fault.Maker
	System loadgen.System
	// Nodes is the number of hosts, and Roster which of them are members; nil is all.
	Nodes  int
	Roster *Roster
	// Probe is nil unless the cluster has several Raft groups. Initial is then its status before the run.
	Probe   *groupprobe.Probe
	Initial []loadgen.NodeStatus
	// Watch is given every poll; it may be nil.
	Watch *MemberWatch
	// StateBytes is how large the state may be. The time limits grow with it.
	StateBytes int64
	// Delays are those that are known before the run. The time limits grow with them too.
	Delays Delays
	// Durable means that the nodes keep their logs when all of them restart.
	Durable bool
	// Down are the nodes that were down before the run. They need not recover.
	Down []int
	// Rate that is offered, in requests a second.
	Rate int64
	// Least is how long the measured window lasts, also when the script is over before.
	Least time.Duration
	// Phase is the most that a fault waits, at random, after calm has come: an election
	// timeout, so that faults meet all phases of the nodes' timers.
	Phase time.Duration
	// Seed selects what power failures and corruptions destroy.
	Seed uint64
	// Before is called before each fault except a network fault or a pause; it may be nil.
	Before func()
	// Form makes one cluster again after a node was started anew; it may be nil.
	Form func(context.Context) error
	// CPU reports how the nodes have been scheduled so far; it may be nil.
	CPU func() liveness.CPU
	// Untimed means that a node may exceed Limit, until the liveness check can judge it.
	Untimed bool
}

// Run of a script. One goroutine owns it and never blocks; what takes time is done beside
// it, and comes back by news.
type Run struct {
	Options
	started time.Time     // all times count from here
	opens   time.Duration // the measured window
	over    func()
	news    chan func()
	ended   chan struct{}
	busy    int           // so many calls are under way
	wake    time.Duration // when there is something to do

	unguard []func(context.Context) error // the nodes, which are started again if they end

	changing  *made                         // the membership change that is under way
	abort     context.CancelFunc            // ends it
	inForce   atomic.Pointer[[]fault.Fault] // the faults that have not been undone, for a change to read
	installs  installs
	events    []record.Event
	exits     []record.Exit
	exitsSeen atomic.Int64 // how many of the Maker's have been charged
	highest   uint64       // what the leader had applied when it last responded

	running context.Context // ends when the script stops
	halt    context.CancelFunc

	synced             bool  // the nodes sync their logs
	corrupted, excused []int // see excuse

	baseline     baseline
	measuredStep atomic.Int64 // the longer of its times, for other goroutines to read
	emptySeconds int          // how many of the last seconds had no acknowledgement

	overlaps int // the number of steps that began during a fault or an election
	// The seconds before the first fault in which the load was sustained, and the others.
	fullSeconds, shortSeconds int
	refusals                  refusals
	unacked                   time.Duration // the end of the last second without an acknowledgement

	made    []*made
	next    int           // step
	slip    time.Duration // by which wait steps have postponed the fixed start times
	stopped bool
	spiked  bool // a spike has begun
	// endedCalm says that the cluster was calm, with every fault undone, when the script ended.
	endedCalm bool
	begins    time.Duration // the next step, which has found calm; 0 before

	cancel     context.CancelFunc // of the question that is under way; nil when none is
	asked      time.Duration
	polled     time.Duration // when the last question began
	restless   time.Duration // until then something went on with the nodes
	why        string
	well       []time.Duration // when each node was of use last
	reviving   bool
	postponed  time.Duration // by how much a restart since the last step has waited for the liveness check
	service    []service     // by node
	final      uint64        // the leader's index after an untimed load, which every node must reach
	groups     groupsSeen
	lastLeader int
	leaderless bool          // according to the last answers
	unserved   time.Duration // until then requests were not served as before
	acked      time.Duration // when the last second without an error began
	usual      float64       // the largest p99 of a second before the first fault, us
}

// made is what came of a step.
type made struct {
	record.Fault
	step    fault.Step
	others  []int                       // the other side of a network fault
	culprit int                         // the node that kept a change from completing, if it is known
	undo    func(context.Context) error // while the fault is there
	ends    time.Duration               // it is to be undone then
	since   time.Duration               // a step with + counts from here; 0: it is not over
	yields  time.Duration               // from then on, later steps do not wait for this request
	leader  bool                        // it hits the leader
	elects  bool                        // an election is expected
	prompt  time.Duration               // how long nodes take to answer, with a margin
	back    []int                       // nodes that have answered since it was undone, or since a change began
	term    uint64                      // before
	led     int                         // the leader before
	deposed time.Duration               // when it was first known to have lost that role
	target  uint64                      // who has applied that has caught up
	floor   uint64                      // what was applied before, and has to be again
	groups  groupsHit
	unmet   bool // the Maker saw nothing meet it
}

func (m *made) isFault() bool {
	kind := m.step.Fault.Kind
	return kind != fault.Heal && kind != fault.Spike && kind != fault.Wait
}

// never is a time that does not come.
const never = time.Duration(1<<63 - 1)

// New run.
func New(o Options) *Run {
	if o.Roster == nil {
		var all []int
		for id := range o.Nodes {
			all = append(all, id+1)
		}
		o.Roster = NewRoster(all, nil)
	}
	r := &Run{Options: o, installs: installs{}, news: make(chan func(), 1000), ended: make(chan struct{}), well: make([]time.Duration, o.Nodes), service: make([]service, o.Nodes)}
	r.groups.note(o.Initial)
	return r
}

// Limit is how long a script waits for steady state, for a node to return to service, or
// for a membership change, with a state of that size and without Delays.
func Limit(stateBytes int64) time.Duration { return Delays{}.Limit(stateBytes, 0, nil) }

func (r *Run) limit() time.Duration { return r.delays().Limit(r.StateBytes, r.Rate, r.Script) }

// making is Making for this cluster. It may include a node's start and an election.
func (r *Run) making() time.Duration { return Making + stepsPerRecovery*r.delays().Step/2 }

// patience with a node that does not respond after a fault.
func (r *Run) patience() time.Duration { return r.limit() / 2 }

// status polls the current members.
func (r *Run) status(ctx context.Context) []loadgen.NodeStatus {
	c := cluster.Cluster{System: r.System, Members: r.Roster.Members, OnStatus: r.Watch.Note}
	return c.Status(loadgen.Polling(ctx))
}

func (r *Run) before() {
	if r.Before != nil {
		r.Before()
	}
}

// Start carries the script out, of a load that has its first instant at started. over is
// called when the script is. What is still there is undone after that, or when ctx has
// ended.
func (r *Run) Start(ctx context.Context, started time.Time, warmup time.Duration, over func()) {
	r.started, r.opens, r.over = started, warmup, over
	r.running, r.halt = context.WithCancel(context.Background())
	go func() {
		defer close(r.ended)
		r.guard()
		stop := ctx.Done()
		for !r.act() {
			select {
			case f := <-r.news:
				f()
			case <-time.After(r.wake - r.now()):
			case <-stop:
				stop, r.over = nil, func() {}
				r.stop("the run ended first")
			}
		}
		r.readExits(nil)()
	}()
}

// OpensAt replaces the warm-up that Start was given, before either has ended.
func (r *Run) OpensAt(warmup time.Duration) {
	select {
	case r.news <- func() { r.opens = warmup }:
	case <-r.ended:
	}
}

// injects reports whether the script needs the Maker.
func (r *Run) injects() bool {
	return slices.ContainsFunc(r.Script, func(s fault.Step) bool { return s.Fault.Kind.NeedsMaker() })
}

// guard the nodes as long as the script lasts, where it has somebody make faults.
func (r *Run) guard() {
	if !r.injects() {
		return
	}
	all := fault.Fault{Kind: fault.Guard, Nodes: r.Roster.Members()}
	r.beside(func() func() {
		ctx, cancel := context.WithTimeout(context.Background(), r.making())
		defer cancel()
		undo, _ := r.Maker.Begin(ctx, all) // whatever it lacks, the first fault tells
		return func() {
			if undo != nil {
				r.unguard = append(r.unguard, undo)
			}
		}
	})
}

// Faults waits until all is undone, and says what was done.
func (r *Run) Faults() (all []record.Fault) {
	<-r.ended
	for _, m := range r.made {
		if !m.isFault() {
			continue
		}
		f := m.Fault
		if m.unmet && f.Err == "" && !m.hadEffect() {
			f.StoredStatus, f.Err = record.FaultNoEffect, noEffect(m.step.Fault.Kind)
			f.Skipped = m.step.Fault.Kind == fault.FillDisk && r.Script.IsDefault()
		}
		all = append(all, f)
	}
	return all
}

// hadEffect reports whether the nodes were seen to react to a step. A write that needs more
// room than a full disk has left, for one, is not counted as meeting it.
func (m *made) hadEffect() bool {
	return m.ElectedS != nil || len(m.Ended)+len(m.Restarted)+len(m.Unrecovered) > 0
}

// noEffect is the Err of a fault that nothing met.
func noEffect(kind fault.Kind) string {
	if kind == fault.SlowDisk {
		return "the fault had no effect: the node made no sync; use DURABLE=synced"
	}
	return fault.ErrUnmet.Error()
}

// Events waits like Faults, and returns the membership changes and installed snapshots.
func (r *Run) Events() []record.Event {
	<-r.ended
	return r.events
}

func (r *Run) now() time.Duration { return time.Since(r.started) }

// due says whether t has come; if not, the run wakes then.
func (r *Run) due(t time.Duration) bool {
	if r.now() >= t {
		return true
	}
	r.wake = min(r.wake, t)
	return false
}

// beside has f done on a goroutine of its own, and then what it returns.
func (r *Run) beside(f func() func()) {
	r.busy++
	go func() {
		then := f()
		r.news <- func() {
			r.busy--
			then()
		}
	}()
}

// act does all that is due. It returns true when nothing is left to do.
func (r *Run) act() (done bool) {
	r.wake = never
	r.endWait()
	quiet, held := true, false
	var inForce []fault.Fault
	for _, m := range r.made {
		if m.undo != nil && (r.due(m.ends) || m.step.UntilServed && r.servedDuring(m)) {
			r.end(m)
		}
		held = held || m.undo != nil && m.ends == never
		quiet = quiet && m.since > 0
		if m.undo != nil {
			inForce = append(inForce, fault.Fault{Nodes: m.Nodes, Others: m.others})
		}
	}
	r.inForce.Store(&inForce)
	if r.stopped {
		if unguard := r.unguard; unguard != nil && r.busy == 0 {
			r.unguard = nil
			r.beside(func() func() {
				for _, undo := range unguard {
					_ = undo(context.Background())
				}
				return func() {}
			})
		}
		return r.busy == 0
	}
	if m := r.last(); quiet && !held && m != nil && r.unguard != nil {
		r.revive(m)
	}
	if r.next < len(r.Script) {
		if at := r.beginning(); r.due(at) && r.next < len(r.Script) {
			r.begin(r.Script[r.next])
		}
	} else if quiet && !r.reviving && r.due(r.opens+r.Least) && (r.calm() || r.lingered() || held && r.served(r.since()) || r.due(r.since()+r.calmLimit())) {
		r.endedCalm = (r.calm() || r.lingered()) && !held
		r.stop("")
		return false
	}
	every, timeout, overlaps := r.pollPeriod(), r.within(calmTimeout), false
	m := r.awaitingLeader()
	if r.Probe != nil { // the status of many groups is costly, and the probe times their outages
		timeout = r.within(longTimeout)
	} else if m != nil && r.timesElection() {
		switch {
		case m.elects && m.UndoneAtS == nil:
			every, timeout, overlaps = askForLeader, m.prompt, m.prompt > leaderTimeout
		case r.leaderless:
			every = askForLeader
		}
	}
	if r.cancel == nil && r.due(r.asked+every) {
		r.ask(timeout)
	}
	// Also right after a new question: due sets the next wake-up.
	if overlaps && r.cancel != nil && r.due(r.polled+m.overlap()) {
		r.askAhead(m)
	}
	return false
}

// pollPeriod is the time between two polls while no election is timed.
func (r *Run) pollPeriod() time.Duration {
	return max(askForCalm, time.Duration(len(r.groups.reigns))*askPerGroup)
}

// stop the script and the load; what is there is undone. why is of the steps that are
// left.
func (r *Run) stop(why string) {
	if r.stopped {
		return
	}
	for _, step := range r.Script[r.next:] {
		at := r.now().Seconds()
		m := newMade(step)
		m.BegunAtS = [2]float64{at, at}
		m.notInjected(why)
		r.made = append(r.made, m)
	}
	r.stopped, r.next, r.wake = true, len(r.Script), 0
	for _, m := range r.made {
		m.ends = 0
	}
	if r.changing != nil {
		r.abort()
	}
	r.halt()
	r.over()
}

// last fault that was made.
func (r *Run) last() *made {
	for _, m := range slices.Backward(r.made) {
		if m.isFault() && m.Err == "" {
			return m
		}
	}
	return nil
}

// since the step before is over; never while it is not.
func (r *Run) since() time.Duration {
	if len(r.made) == 0 {
		return r.opens
	}
	if t := r.made[len(r.made)-1].since; t > 0 {
		return t
	}
	return never
}

// beginning of the next step.
func (r *Run) beginning() time.Duration {
	step, since := r.Script[r.next], r.since()
	if r.reviving || step.Begins == fault.Calm && r.requesting() {
		return never
	}
	if n := len(r.made); n > 0 {
		if m := r.made[n-1]; m.yields > 0 && step.Begins != fault.Calm && r.due(m.yields) {
			since = min(since, m.yields)
		} else if m.BegunAtS[1] == 0 && m != r.changing {
			return never // one at a time
		}
	}
	if c := r.changing; c != nil && (c.Membership == nil || step.Begins == fault.Calm || followsChange(step) && !r.awaitsHeal()) {
		return never // only a fault with a time of its own can hit a change
	}
	switch {
	case step.Begins == fault.Opened:
		return r.opens + step.At + r.slip
	case since == never:
		return never
	case step.Begins == fault.After:
		return since + step.At
	case r.now() < r.opens+before:
		return r.opens + before
	case r.calm():
		if r.begins == 0 {
			r.begins = r.now() + rand.N(r.Phase+1)
		}
		return r.begins
	case r.due(max(since, r.opens+before) + r.calmLimit()):
		r.stop(fmt.Sprintf("no steady state within %v: %s", r.calmLimit(), cmp.Or(r.why, r.unsteady())))
	}
	r.begins = 0
	return never
}

// served says that requests are, and have been for a while since then.
func (r *Run) served(since time.Duration) bool {
	return r.asked-max(r.unserved, since) >= r.within(settled)
}

// servedDuring reports whether a whole second of requests has been acknowledged since a fault
// began, by a new leader if the fault has removed the old one.
func (r *Run) servedDuring(m *made) bool {
	since := m.BegunAtS[1]
	if m.elects {
		if m.ElectedS == nil {
			return false
		}
		since = m.BegunAtS[0] + *m.ElectedS
	}
	return r.acked.Seconds() >= since
}

// calm says that all has been well for a while.
func (r *Run) calm() bool { return r.why == "" && r.served(r.restless) }

// unsteady says why it is not calm although the nodes are well now.
func (r *Run) unsteady() string {
	if r.restless > r.unserved {
		return "the nodes did not stay in service"
	}
	if r.shortSeconds > r.fullSeconds {
		return "the cluster did not sustain the load even without a fault: lower RATE"
	}
	return "requests kept failing, or were slower than before the first fault"
}

// begin a step.
func (r *Run) begin(step fault.Step) {
	m := newMade(step)
	r.made = append(r.made, m)
	r.next, r.begins, r.wake, r.postponed = r.next+1, 0, 0, 0
	if step.Fault.Kind == fault.Spike { // the schedule carries it out, and later steps wait for its end
		m.BegunAtS[1] = r.now().Seconds()
		m.undo, m.ends = func(context.Context) error { return nil }, r.opens+step.At+step.For
		r.spiked = true
		return
	}
	if step.Fault.Kind == fault.Wait { // see endWait
		m.BegunAtS[0] = r.now().Seconds()
		return
	}
	if step.Fault.Kind == fault.Heal {
		m.since = r.now()
		m.BegunAtS[1] = m.since.Seconds()
		for _, x := range r.made {
			if x.step.Held {
				x.ends = m.since
			}
		}
		return
	}
	if r.next > 1 && !simultaneous(r.Script[r.next-2], step) && (r.active() > 0 || r.leaderless) {
		r.overlaps++
	}
	if step.Fault.Kind.ChangesMembers() {
		r.beginChange(m)
		return
	}
	r.inject(m)
}

// timedByHost returns the length of a step that the node's host ends by itself, or 0.
func timedByHost(step fault.Step) time.Duration {
	if step.Fault.Kind != fault.Pause || step.Held || step.UntilServed {
		return 0
	}
	return step.For
}

// mayLackLeader reports whether a step of the default script follows a partition that is
// still in force, in which a correct leader may have stepped down.
func mayLackLeader(step fault.Step) bool {
	return step.Begins == fault.After && step.Fault.Kind == fault.Pause
}

// leader returns the leader's status, or the zero value if none answers in time.
func (r *Run) leader(timeout time.Duration) loadgen.NodeStatus {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if l := loadgen.Leading(r.status(ctx)); l != nil {
		return *l
	}
	return loadgen.NodeStatus{}
}

// end a fault.
func (r *Run) end(m *made) {
	undo := m.undo
	m.undo = nil
	// Forming waits for the nodes that other faults hold, and must not delay the steps that end those.
	// On a broken cluster it waits in vain, which an untimed run does not count as part of the fault.
	kills, alone := m.step.Fault.Kind.Kills(), r.active() == 0 && r.excused == nil && !r.Untimed
	if kills {
		for _, id := range m.Nodes {
			r.installs.restarted(id)
		}
	}
	r.beside(func() func() {
		ctx, cancel := context.WithTimeout(context.Background(), r.making())
		defer cancel()
		from := r.now()
		err := undo(ctx)
		charge := r.readExits(nil)
		if err == nil && r.Form != nil && kills && alone {
			_ = r.Form(ctx) // or it is not calm, and says why
		}
		to := r.now()
		return func() {
			if charge(); err == nil && kills && !alone {
				r.form()
			}
			m.UndoneAtS = &[2]float64{from.Seconds(), to.Seconds()}
			if d := timedByHost(m.step); d > 0 {
				m.UndoneAtS[0] = min(m.UndoneAtS[0], m.BegunAtS[0]+d.Seconds())
			}
			if m.unmet = errors.Is(err, fault.ErrUnmet); err != nil && !m.unmet && m.Err == "" {
				m.StoredStatus, m.Err = record.FaultNotUndone, err.Error()
			}
			m.since = to
			r.stir()
		}
	})
}

// stir notes that it is not calm now, and asks the nodes anew.
func (r *Run) stir() {
	r.restless = r.now()
	if r.cancel != nil {
		r.cancel()
	}
}

// ask the nodes.
func (r *Run) ask(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	r.cancel, r.polled = cancel, r.now()
	r.beside(func() func() {
		at := r.now()
		nodes := r.status(ctx)
		took := r.now() - at
		return func() {
			if cluster.AllAnswer(nodes) {
				r.noteBaseline(&r.baseline.status, took)
			}
			if !errors.Is(ctx.Err(), context.Canceled) {
				r.answered(at, nodes)
			}
			cancel()
			r.cancel = nil
		}
	})
}

// askAhead looks for the new leader while another question still waits for the old one,
// so that a long timeout does not delay the election time.
func (r *Run) askAhead(m *made) {
	at, timeout := r.now(), m.prompt
	r.polled = at
	r.due(at + m.overlap())
	r.beside(func() func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		nodes := r.status(ctx)
		return func() { m.elected(at, nodes) }
	})
}

// overlap is the time between overlapping questions. It bounds how many are under way.
func (m *made) overlap() time.Duration { return max(leaderTimeout, m.prompt/16) }

// adapt lengthens the timeout when nodes that the fault has not hit were too slow for it:
// the new leader would not be seen until the fault is undone.
func (m *made) adapt(nodes []loadgen.NodeStatus, longest time.Duration) {
	if slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return errors.Is(n.Err, context.DeadlineExceeded) && !slices.Contains(m.Nodes, n.Node)
	}) {
		m.prompt = min(2*m.prompt, longest)
	}
}

// elected notes the earliest time at which a new leader was seen.
func (m *made) elected(at time.Duration, nodes []loadgen.NodeStatus) {
	s := at.Seconds() - m.BegunAtS[0]
	if m.leader && m.CalmAtS == nil && m.hasSuccessor(at, nodes) && (m.ElectedS == nil || s < *m.ElectedS) {
		m.ElectedS = &s
	}
}

// hasSuccessor reports whether a node was elected after the step began. Without terms, the former
// leader's claim counts only once it was killed or has stepped down.
func (m *made) hasSuccessor(at time.Duration, nodes []loadgen.NodeStatus) bool {
	if m.groups.before != nil {
		return m.groups.succeeded(nodes)
	}
	if leader := loadgen.Leading(nodes); leader != nil && (leader.Term > 0 || m.term > 0) {
		return leader.Term > m.term
	}
	former := loadgen.StatusOf(nodes, m.led)
	killed := m.step.Fault.Kind.Kills() && slices.Contains(m.Nodes, m.led) && m.BegunAtS[1] > 0 && at.Seconds() > m.BegunAtS[1]
	if m.deposed == 0 && (killed || former.Err == nil && !former.Leads) {
		m.deposed = at
	}
	return at.Seconds() >= m.BegunAtS[0] && slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err == nil && n.Leads && (n.Node != m.led || m.deposed > 0 && at >= m.deposed)
	})
}

// answered is what the nodes say at a time.
func (r *Run) answered(at time.Duration, nodes []loadgen.NodeStatus) {
	leader, m, slack := loadgen.Leading(nodes), r.last(), r.slack()
	r.leaderless = leader == nil
	r.synced = r.synced || slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Durable == record.Synced })
	required := slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return slices.Contains(r.excused, n.Node) })
	r.why = ""
	if err := cluster.SteadyState(required, leader, slack); err != nil {
		r.why = err.Error()
	}
	if r.changing != nil {
		r.why = cmp.Or(r.why, "a membership change is under way")
	}
	r.watchGroups(nodes)
	away := at-r.asked > r.within(time.Second+r.pollPeriod()-askForCalm) // the client was
	if r.why != "" || away {
		r.restless = at
	}
	for _, n := range nodes {
		if n.Err == nil || away {
			r.well[n.Node-1] = at
		}
	}
	r.asked = at
	r.observe(at, nodes)
	r.countSnapshots(at, nodes, leader)
	if leader != nil {
		r.highest, r.lastLeader = cluster.Progress(*leader), leader.Node
	}
	if m == nil {
		return
	}
	for m := range r.electing {
		m.adapt(nodes, r.within(longTimeout))
		m.elected(at, nodes)
	}
	if m.UndoneAtS != nil || m.step.Fault.Kind.ChangesMembers() {
		r.notice(m, nodes)
	}
	if leader == nil {
		return
	}
	if m.UndoneAtS != nil && m.CalmAtS == nil && cluster.Progress(*leader) > 0 {
		if m.target == 0 {
			m.target, m.groups.target = cluster.Progress(*leader), r.groups.highest
		}
		behind := slices.ContainsFunc(m.Nodes, func(id int) bool {
			// After a cold start the leader is still replaying its own log.
			n := loadgen.StatusOf(nodes, id)
			// A sum over groups says nothing of the lag, because each node is ahead in those that it leads.
			lags := n.Groups == nil && cluster.Progress(n)+slack < cluster.Progress(*leader)
			return r.Roster.Has(id) && (n.Err != nil || m.groups.behind(n) != nil || cluster.Progress(n) < max(m.target, m.floor) || lags)
		})
		if behind {
			m.CaughtUpS = nil
		} else if m.CaughtUpS == nil {
			m.CaughtUpS = new(at.Seconds() - m.UndoneAtS[0])
		}
	}
	if m.CalmAtS == nil && m.since > 0 && (!m.step.Held || m.UndoneAtS != nil) && r.calm() {
		m.CalmAtS = new(at.Seconds())
		if r.Probe != nil && r.active() == 0 {
			r.Probe.Rest()
		}
	}
}

// notice which nodes have ended by themselves after a fault, and that they are back.
func (r *Run) notice(m *made, nodes []loadgen.NodeStatus) {
	kind := m.step.Fault.Kind
	for _, n := range nodes {
		s := &r.service[n.Node-1]
		switch {
		case s.joining || s.leaving:
		case n.Err == nil && s.exited:
			s.exited = false
			r.form()
		case (kind.Kills() || kind.ChangesMembers()) && !slices.Contains(m.back, n.Node):
			if n.Err == nil { // until then it is starting, or an earlier fault keeps it down
				m.back = append(m.back, n.Node)
			}
		case r.reviving || s.revived: // the run has stopped it
		case errors.Is(n.Err, syscall.ECONNREFUSED) && !r.heldBeside(m, n.Node):
			r.exited(m, n.Node)
		}
	}
}

// form makes one cluster again, if the product needs that after a restart.
func (r *Run) form() {
	if r.Form == nil {
		return
	}
	parent := context.Background()
	if r.excused != nil { // it may wait for those in vain
		parent = r.running
	}
	r.beside(func() func() {
		ctx, cancel := context.WithTimeout(parent, r.making())
		defer cancel()
		_ = r.Form(ctx) // or it is not calm, and says why
		return func() {}
	})
}

// Second tells of the load: it is not calm before requests are served as before the
// first fault.
func (r *Run) Second(s record.Second) {
	tell := func() {
		r.emptySeconds++
		if s.OK > 0 {
			r.emptySeconds = 0
			r.noteBaseline(&r.baseline.request, seconds(s.MeanUS/1e6))
		}
		// A slow cluster acknowledges in batches, which can be seconds apart.
		silent := time.Duration(r.emptySeconds)*time.Second > r.margin()
		if silent {
			r.unacked = time.Duration(s.Second+1) * time.Second
		}
		if len(r.made) == 0 && s.OK < s.Offered*9/10 {
			r.shortSeconds++
		} else if len(r.made) == 0 {
			r.fullSeconds++
		}
		if len(r.made) == 0 && r.mayRefuse() {
			r.refusals.add(s)
		}
		bad := silent || (s.Lost+s.Dropped > 0 || float64(s.Failed) > r.refusals.tolerated()*float64(s.OK+s.Failed)) && !r.saturated()
		if !bad && s.OK > 0 {
			r.acked = time.Duration(s.Second) * time.Second
		}
		if r.last() == nil && !r.spiked {
			r.usual = max(r.usual, s.P99US)
		} else if r.usual > 0 && s.P99US > 2*r.usual && !r.saturated() {
			bad = true
		}
		if bad {
			r.unserved = time.Duration(s.Second+1) * time.Second
		}
	}
	select {
	case r.news <- tell:
	case <-r.ended:
	}
}
