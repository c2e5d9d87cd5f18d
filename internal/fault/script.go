package fault

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// What a Step can do beside the faults that a Maker makes.
const (
	Transfer Kind = record.StepTransfer // the leadership is handed over to a node
	Heal     Kind = record.StepHeal     // all that has no end of its own is undone
	// Wait holds up the script until no membership change is under way and a node leads. Later
	// steps keep their distance from it.
	Wait Kind = record.StepWait
	// Compact and Defragment are the maintenance operations of a product that has them.
	Compact    Kind = record.StepCompact
	Defragment Kind = record.StepDefragment
)

// Script is what is done to a cluster, in the order in which it begins.
type Script []Step

// Step is one line of a script.
type Step struct {
	Text   string // as it was written
	Begins Begin
	At     time.Duration
	// Fault but for its nodes, which are looked up when it begins.
	Fault     Fault
	who, from []string
	zones     map[string][]int // the nodes of those that are zones; see InZones
	zoneOf    []string         // each node's, from node 1
	// For how long; Held is until Heal, or until the script is over.
	For  time.Duration
	Held bool
	// UntilServed ends the fault once a leader serves requests again.
	UntilServed bool
	// A Spike has a Factor of the run's rate, or a Rate in requests per second.
	Factor float64
	Rate   int64
}

// Begin is what Step.At counts from.
type Begin uint8

// Begins.
const (
	Opened Begin = iota // since the measured window opened
	After               // since the step before was over, or was made when it is Held
	Calm                // when all is calm
)

// form of the steps of one kind.
type form struct {
	kind    Kind
	amount  string // what stands before the nodes: a share, a time, or nothing
	network bool   // it has a way and other nodes
	ends    bool
}

var forms = []form{
	{kind: Kill, ends: true}, {kind: Restart, ends: true}, {kind: Pause, ends: true},
	{kind: Cut, network: true, ends: true},
	{kind: Lose, amount: "share", network: true, ends: true},
	{kind: Delay, amount: "time", network: true, ends: true},
	{kind: Slow, amount: "share", ends: true},
	{kind: SlowDisk, amount: "time", ends: true}, {kind: StallDisk, ends: true}, {kind: FillDisk, ends: true},
	{kind: Transfer}, {kind: Heal}, {kind: Spike}, {kind: Add}, {kind: Remove}, {kind: Replace},
	{kind: PowerOff, ends: true}, {kind: Corrupt, ends: true}, {kind: Compact}, {kind: Defragment},
	{kind: Return, ends: true}, {kind: Wait},
}

const wantTime = "expected a duration with a unit, such as 10s or 500ms"

var decimalComma = lazyre.New(`\d+,\d+(%|[mµμu]?s|m|h)`)

// Parse reads a script for a cluster of so many nodes. Steps are parted by line ends and
// semicolons, and # begins a comment:
//
//	step  = when fault [ end ]              without an end until "heal", or the script's end
//	end   = "for" TIME | "until" "served"
//	when  = TIME                            since the measured window opened
//	      | "+" TIME                        since the step before was over
//	      | "calm"                          when all is as before the first fault
//	fault = ( "kill" | "restart" | "power-off" | "corrupt" | "pause" | "stall-disk" | "fill-disk" ) who
//	      | "slow" N"%" who                 of one core
//	      | "slow-disk" TIME who            a sync
//	      | ( "cut" | "lose" N"%" | "delay" TIME [ "+-" TIME ] ) who [ "in" | "out" ] [ "from" who ]
//	      | "transfer" [ "to" who ] | "heal" | "wait"
//	      | "compact" | "defragment" who
//	      | "add" | ( "remove" | "replace" ) one | "return"
//	      | "rate" ( N"x" | RATE )          the offered rate; needs a TIME and "for"
//	who   = one { "," one }
//	one   = NUMBER | "zone" ( NAME | "leader" | "follower" ) | "leader" | "follower" | "nodes", which are all (others); behind from also "client"
//
// "nodes from nodes" is every link between two nodes.
// A node that is restarted or corrupted without "for" is started again at once. Case, spaces before
// units and the like do not matter. An error quotes the step and the offending word.
func Parse(text string, nodes int) (Script, error) {
	var (
		s     Script
		order order
	)
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i, line := range lines {
		line, _, _ = strings.Cut(line, "#")
		for part := range strings.SplitSeq(line, ";") {
			if part = canonical(part); part == "" {
				continue
			}
			step, err := parseStep(part, nodes)
			if err == nil {
				err = order.add(step)
			}
			if err != nil && len(lines) > 1 {
				return nil, fmt.Errorf("line %d: %q: %w", i+1, part, err)
			} else if err != nil {
				return nil, fmt.Errorf("%q: %w", part, err)
			}
			s = append(s, step)
		}
	}
	if len(s) == 0 {
		return nil, errors.New("the script is empty: expected steps such as '10s kill leader for 10s'")
	}
	return s, nil
}

// String is the script in a line, as Parse takes it.
func (s Script) String() string {
	return listing.JoinFunc(s, "; ", func(step Step) string { return step.Text })
}

// Has reports whether any step is of that kind.
func (s Script) Has(kind Kind) bool {
	return slices.ContainsFunc(s, func(x Step) bool { return x.Fault.Kind == kind })
}

// order is what the earlier steps of a script require of the next one.
type order struct {
	relative bool          // a step did not have an absolute time
	at       time.Duration // of the previous step
	held     string        // a step that has not been undone
	waits    bool          // a step was a Wait
}

func (o *order) add(step Step) error {
	switch {
	case step.Begins == Opened && o.relative:
		return fmt.Errorf("an absolute time cannot follow a relative one: write +%v or calm", step.At)
	case step.Begins == Opened && step.At < o.at:
		return errors.New("it starts before the previous step: put the steps in order")
	case step.Begins == Calm && o.held != "":
		return fmt.Errorf("steady state cannot return during %q: give that step a duration (for 10s), or heal first", o.held)
	case step.Fault.Kind == Spike && o.waits:
		return errors.New("the load's schedule is fixed, so a rate cannot follow wait: put it before that step")
	}
	o.waits = o.waits || step.Fault.Kind == Wait
	o.relative, o.at = o.relative || step.Begins != Opened, step.At
	if step.Held {
		o.held = step.Text
	} else if step.Fault.Kind == Heal {
		o.held = ""
	}
	return nil
}

// words of a step that are still to be read.
type words []string

func (w *words) next() string {
	if len(*w) == 0 {
		return ""
	}
	first := (*w)[0]
	*w = (*w)[1:]
	return first
}

// take the next word if it is one of these.
func (w *words) take(these ...string) string {
	if len(*w) > 0 && slices.Contains(these, (*w)[0]) {
		return w.next()
	}
	return ""
}

func parseStep(text string, nodes int) (s Step, err error) {
	w := words(strings.Fields(strings.ReplaceAll(text, ", ", ",")))
	s.Text = text
	if number := decimalComma.FindString(text); number != "" {
		return s, fmt.Errorf("%q: a comma is ambiguous: use a decimal point and no thousands separator", number)
	}
	when := w.next()
	switch at, after := strings.CutPrefix(when, "+"); {
	case when == "calm":
		s.Begins = Calm
	default:
		if after {
			s.Begins = After
		}
		if s.At, err = parseTime(at); err != nil {
			return s, fmt.Errorf("%q: expected a start time: from the start of the window (10s), after the previous step (+10s), or calm", when)
		}
	}

	kind := w.next()
	i := slices.IndexFunc(forms, func(f form) bool { return string(f.kind) == kind })
	if i < 0 {
		var names []string
		for _, f := range forms {
			names = append(names, string(f.kind))
		}
		return s, fmt.Errorf("%q: expected one of %s%s", kind, strings.Join(names, ", "), suggestion(kind, names...))
	}
	form := forms[i]
	s.Fault.Kind = form.kind
	if form.kind == Spike {
		return parseSpike(s, w)
	}
	if form.kind.ChangesMembers() {
		return parseChange(s, w, nodes)
	}
	switch amount := ""; form.amount {
	case "share":
		amount = w.next()
		percent, ok := strings.CutSuffix(amount, "%")
		v, err := strconv.ParseFloat(percent, 64)
		if !ok || err != nil || !(v > 0 && v <= 100) {
			return s, fmt.Errorf("%q: expected a percentage above 0%% and up to 100%%, as in %s 20%% leader", amount, kind)
		}
		s.Fault.Share = v / 100
	case "time":
		amount = w.next()
		delay, jitter, has := strings.Cut(amount, "+-")
		s.Fault.Delay, err = parseTime(delay)
		if has && err == nil && form.network {
			s.Fault.Jitter, err = parseTime(jitter)
		}
		if err != nil || s.Fault.Delay == 0 || has && !form.network || s.Fault.Jitter > s.Fault.Delay {
			return s, fmt.Errorf("%q: expected the added delay, as in %s 20ms leader", amount, kind)
		}
	}

	switch form.kind {
	case Heal, Compact, Wait, Return:
	case Transfer:
		s.who = []string{"follower"}
		if w.take("to") != "" {
			s.who, err = parseWho(w.nodeList(), nodes, false)
		}
	default:
		s.who, err = parseWho(w.nodeList(), nodes, false)
	}
	if err == nil && form.network {
		s.Fault.Way = Way(w.take(string(In), string(Out)))
		if w.take("from") != "" {
			s.from, err = parseWho(w.nodeList(), nodes, true)
		}
	}
	if err != nil {
		return s, err
	}
	if form.ends {
		if w.take("for") != "" {
			length := w.next()
			if s.For, err = parseTime(length); err != nil || s.For == 0 {
				return s, fmt.Errorf("%q: %s, above 0", length, wantTime)
			}
		} else if w.take("until") != "" {
			if what := w.next(); what != "served" {
				return s, fmt.Errorf("%q: expected served, as in kill leader until served", what)
			}
			s.UntilServed = true
		}
		s.Held = s.For == 0 && !s.UntilServed && form.kind != Restart && form.kind != Corrupt
	}
	if len(w) > 0 {
		return s, fmt.Errorf("%q: unexpected word after the end of the step", w[0])
	}
	return s, nil
}

func parseTime(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > 24*time.Hour || strings.ContainsAny(text, "+-") {
		return 0, errors.New(wantTime)
	}
	return d, nil
}

// parseWho takes a list of nodes; client says that it may be among them.
func parseWho(text string, nodes int, client bool) ([]string, error) {
	who := strings.Split(text, ",")
	previous := ""
	for _, one := range who {
		n, err := strconv.Atoi(one)
		switch mistake := zoneMistake(previous, one); {
		case mistake != nil:
			return nil, mistake
		case strings.HasPrefix(one, zonePrefix):
		case err == nil && n >= 1 && n <= nodes:
		case err == nil:
			return nil, fmt.Errorf("%q: the cluster has nodes 1 to %d", one, nodes)
		case one == "leader", one == "follower", one == "nodes", one == "client" && client:
		case one == "client":
			return nil, fmt.Errorf("%q: only allowed after from, as in cut leader from client", one)
		case strings.HasPrefix(previous, zonePrefix) && one != "":
			return nil, fmt.Errorf("%q: each zone requires the word zone, as in %s,zone %s", one, previous, one)
		default:
			return nil, fmt.Errorf("%q: expected node numbers separated by commas, leader, follower, nodes (all), zone NAME or zone leader%s", one, suggestion(one, "leader", "follower", "nodes", "zone"))
		}
		previous = one
	}
	return who, nil
}

var (
	errNoLeader  = errors.New("there is no leader")
	errNoMember  = errors.New("not a member")
	errEmptyZone = errors.New("has no member")
	errNonVoter  = errors.New("a permanent non-voter")
)

// Resolve gives the fault with its nodes, in a cluster with these members in ascending order. leader
// is 0 if there is none. The word follower never means one of the permanent non-voters, and those
// cannot lead or be removed.
func (s Step) Resolve(members, nonVoters []int, leader int) (Fault, error) {
	f, voters := s.Fault, Without(members, nonVoters)
	var err error
	if f.Nodes, err = s.resolve(s.who, members, voters, leader, nil); err == nil {
		taken := f.Nodes
		if len(members) > 1 && len(f.Nodes) == len(members) && slices.Contains(s.from, "nodes") {
			taken = nil // each node from all the others
		}
		from := s.from
		if from == nil && f.Kind.OnNetwork() && s.namedZones() != nil {
			from = []string{"nodes", "client"} // the links inside a zone stay intact
		}
		f.Others, err = s.resolve(from, members, voters, leader, taken)
	}
	if successors := Without(f.Nodes, append([]int{leader}, nonVoters...)); f.Kind == Transfer && s.namedZones() != nil && len(successors) > 0 {
		f.Nodes = successors[:1]
	}
	if err == nil && (f.Kind == Transfer || f.Kind.Removes()) && len(f.Nodes) > 0 && slices.Contains(nonVoters, f.Nodes[0]) {
		err = fmt.Errorf("node %d is %w: name one of %v", f.Nodes[0], errNonVoter, voters)
	}
	return f, err
}

// resolve names to numbers, in order, without those that are taken.
func (s Step) resolve(names []string, members, voters []int, leader int, taken []int) (found []int, err error) {
	add := func(n int) bool {
		if slices.Contains(taken, n) || slices.Contains(found, n) {
			return false
		}
		found = append(found, n)
		return true
	}
	for _, name := range names {
		n, isNumber := strconv.Atoi(name)
		switch {
		case isNumber == nil && !slices.Contains(members, n):
			return nil, fmt.Errorf("node %d is %w by then: the members are %v", n, errNoMember, members)
		case isNumber == nil:
			add(n)
		case name == "client":
			add(0)
		case name == "nodes":
			for _, id := range members {
				add(id)
			}
		case strings.HasPrefix(name, zonePrefix):
			hosts, err := s.inZone(name, voters, leader)
			if err != nil {
				return nil, err
			}
			inZone := Without(hosts, Without(hosts, members))
			if len(inZone) == 0 {
				return nil, fmt.Errorf("%s %w by then: the members are %v", name, errEmptyZone, members)
			}
			for _, id := range inZone {
				add(id)
			}
		case !slices.Contains(voters, leader):
			return nil, errNoLeader
		case name == "leader":
			add(leader)
		default: // the next behind the leader that is not taken yet
			i, nodes := 1, len(voters)
			for i < nodes && !add(voters[(slices.Index(voters, leader)+i)%nodes]) {
				i++
			}
			if i == nodes {
				return nil, errors.New("there is no follower left")
			}
		}
	}
	if len(names) > 0 && len(found) == 0 {
		return nil, errors.New("a node cannot be partitioned from itself")
	}
	slices.Sort(found)
	return found, nil
}

// Longest is what a script takes from the opening of the window on, at most, when to
// begin and to undo a fault takes as long as making, and each wait for calm, of which
// there is one at the end, each wait for service, and each membership change as long as calm.
func (s Script) Longest(making, calm time.Duration) time.Duration {
	var over, last time.Duration    // of the step before, of all
	var slip, changes time.Duration // what Wait steps have added, and what the next may add
	for _, x := range s {
		begins := x.At
		switch x.Begins {
		case Opened:
			begins += slip
		case After:
			begins += over
		case Calm:
			begins = last + calm
		}
		if over = begins + x.For + making; x.Fault.Kind.ChangesMembers() {
			over, changes = max(over, last)+calm, changes+calm
		} else if x.Fault.Kind == Wait {
			over, slip, changes = over+changes, slip+changes+making, 0
		} else if x.UntilServed {
			over += calm
		}
		last = max(last, over)
	}
	return last + calm
}
