package search

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/knobs"
	"raftrig/record"
)

func wholeSpace() Space {
	return Space{Kinds: defaultKinds, Nodes: 3, Hosts: 7, Durable: record.Written, Election: 2 * time.Second,
		Varies: strings.Fields("CLUSTER DURABLE ELECTION_TIMEOUT SNAPSHOT_EVERY RATE BURST MAX_INFLIGHT KEYS SIZE READS READ_FROM WORKLOAD WARMUP MEASURE UNTIMED")}
}

func generate(t *testing.T, space Space, seed uint64, n int) (rounds []Round) {
	t.Helper()
	for g := newGenerator(space, seed); len(rounds) < n; {
		r, ok := g.next()
		if !ok {
			t.Fatalf("seed %d: no round in %+v", seed, space)
		}
		rounds = append(rounds, r)
	}
	return rounds
}

func (r Round) option(name, otherwise string) string {
	for _, o := range r.Options() {
		if value, ok := strings.CutPrefix(o, name+"="); ok {
			return value
		}
	}
	return otherwise
}

func TestRoundsAreValidAndKeepPromises(t *testing.T) {
	spaces := map[string]func(*Space){
		"default":     func(*Space) {},
		"opt-in":      func(s *Space) { s.Kinds = allKinds },
		"three hosts": func(s *Space) { s.MinNodes, s.Hosts = 3, 3 },
		"never alone": func(s *Space) { s.MinNodes, s.Kinds = 3, []fault.Kind{fault.Remove} },
		"memory":      func(s *Space) { s.Varies, s.Kinds, s.Durable = []string{"UNTIMED"}, allKinds, record.Memory },
		"no options":  func(s *Space) { s.Varies = nil },
		"one node":    func(s *Space) { s.Varies, s.Kinds, s.Nodes = []string{"UNTIMED"}, allKinds, 1 },
		"seven nodes": func(s *Space) { s.Varies, s.Nodes, s.Election = []string{"UNTIMED"}, 7, 10*time.Second },
	}
	for _, kind := range allKinds {
		spaces["only "+string(kind)] = func(s *Space) { s.Kinds = []fault.Kind{kind} }
	}
	spaces["only return"] = func(s *Space) { s.Kinds = []fault.Kind{fault.Remove, fault.Return} }
	for name, edit := range spaces {
		space, n := wholeSpace(), 33
		if edit(&space); len(space.Kinds) == 1 {
			n = 4
		}
		for _, r := range generate(t, space, uint64(len(name)), n) {
			if err := checkRound(space, r); err != nil {
				t.Errorf("%s: %v\n%v\n%v", name, err, r.Options(), r.Script)
			}
		}
	}
}

func checkRound(space Space, r Round) error {
	args := []string{"MODE=open", "RATE=500", "FAULTS=" + r.Script.String()}
	for _, o := range r.Options() {
		name, _, _ := strings.Cut(o, "=")
		if !space.varies(option.Named(name)) && name != "SEED" && name != "FLAGS" {
			return fmt.Errorf("%s overrides the user's option", o)
		}
		if !slices.Contains(strings.Fields("CLUSTER DURABLE ELECTION_TIMEOUT SNAPSHOT_EVERY FLAGS WORKLOAD UNTIMED"), name) {
			args = append(args, o)
		}
	}
	if err := knobs.Check(args); err != nil {
		return err
	}
	script, err := fault.Read(r.Script.String(), r.nodes)
	if err != nil {
		return err
	}
	if r.nodes < space.MinNodes || space.MinNodes > 1 && r.nodes+strings.Count(r.Script.String(), "add")-strings.Count(r.Script.String(), "remove") == 1 {
		return errors.New("too few nodes")
	}
	ids := []int{1, 2, 3, 4, 5, 6, 7}[:space.Hosts]
	for _, leader := range ids[:r.nodes] {
		c := fault.Cluster{Members: ids[:r.nodes], Spares: ids[r.nodes:], Leader: leader}
		if err := errors.Join(script.Check(c), script.CheckEffect(c, 500)); err != nil {
			return err
		}
	}
	var damaged []int
	for _, s := range script {
		switch kind, durable := s.Fault.Kind, r.option("DURABLE", space.Durable); {
		case kind == fault.Spike && space.varies(option.RATE), kind == fault.Wait:
		case !slices.Contains(space.Kinds, kind):
			return fmt.Errorf("%s was not selected", kind)
		case kind == fault.PowerOff && durable != record.Synced, (kind.Kills() || kind == fault.Return) && durable == record.Memory:
			return fmt.Errorf("DURABLE=%s does not survive %s", durable, kind)
		case kind == fault.Corrupt:
			f, err := s.Resolve(ids[:r.nodes], nil, 0)
			if damaged = append(damaged, f.Nodes...); err != nil || script.ChangesMembers() {
				return fmt.Errorf("the corrupted share depends on the run")
			}
		}
	}
	return fault.CorruptsMinority(ids[:r.nodes], damaged)
}

func TestSeedDeterminesRounds(t *testing.T) {
	rounds := generate(t, wholeSpace(), 1, 12)
	if !reflect.DeepEqual(rounds[:8], generate(t, wholeSpace(), 1, 8)) || reflect.DeepEqual(rounds[:1], generate(t, wholeSpace(), 2, 1)) {
		t.Error("expected equal rounds for a seed, and others for another")
	}
}

// That many rounds take about 5 minutes.
func TestShortSearchCoversMainDimensions(t *testing.T) {
	for seed := range uint64(5) {
		var text string
		for _, r := range generate(t, wholeSpace(), seed, 45) {
			text += fmt.Sprintln(r.Options(), r.Script)
		}
		for _, kind := range defaultKinds {
			if !strings.Contains(text, "s "+string(kind)+" ") && !strings.Contains(text, "s "+string(kind)+";") {
				t.Errorf("seed %d: no round has %s", seed, kind)
			}
		}
		for want := range strings.SplitSeq("CLUSTER=1,CLUSTER=3,CLUSTER=5,=written,=synced,=kubernetes,EVERY=50 ,EVERY=1000000,s rate ,s kill nodes,"+
			"s power-off,s pause,s transfer,s delay,s compact,s stall-disk, in from nodes, out from nodes,leader from,cut follower from nodes", ",") {
			if !strings.Contains(text, want) {
				t.Errorf("seed %d: no round has %q", seed, want)
			}
		}
	}
}
