package fault

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	s, err := Parse(`
		10s kill leader for 10s      # and started again
		+500ms pause 1, 3 for 500ms; calm cut leader in from nodes for 8s
		calm delay 50ms+-10ms follower out from client
		+3s lose 2.5% nodes; +0s heal; calm slow 20% leader,follower for 5s;
		calm transfer; calm transfer to 2; calm restart 2`, 3)
	if err != nil {
		t.Fatal(err)
	}
	type step struct {
		begins Begin
		at     time.Duration
		f      Fault
		length time.Duration
		held   bool
	}
	const sec = time.Second
	want := []step{
		{Opened, 10 * sec, Fault{Kind: Kill, Nodes: []int{2}}, 10 * sec, false},
		{After, sec / 2, Fault{Kind: Pause, Nodes: []int{1, 3}}, sec / 2, false},
		{Calm, 0, Fault{Kind: Cut, Nodes: []int{2}, Others: []int{1, 3}, Way: In}, 8 * sec, false},
		{Calm, 0, Fault{Kind: Delay, Nodes: []int{3}, Others: []int{0}, Way: Out, Delay: 50e6, Jitter: 10e6}, 0, true},
		{After, 3 * sec, Fault{Kind: Lose, Nodes: []int{1, 2, 3}, Share: 0.025}, 0, true},
		{After, 0, Fault{Kind: Heal}, 0, false},
		{Calm, 0, Fault{Kind: Slow, Nodes: []int{2, 3}, Share: 0.2}, 5 * sec, false},
		{Calm, 0, Fault{Kind: Transfer, Nodes: []int{3}}, 0, false},
		{Calm, 0, Fault{Kind: Transfer, Nodes: []int{2}}, 0, false},
		{Calm, 0, Fault{Kind: Restart, Nodes: []int{2}}, 0, false},
	}
	for i, x := range s {
		f, err := x.Resolve([]int{1, 2, 3}, nil, 2)
		if got := (step{x.Begins, x.At, f, x.For, x.Held}); err != nil || i >= len(want) || !reflect.DeepEqual(got, want[i]) {
			t.Errorf("%q: %v, %+v, want %+v", x.Text, err, got, want[min(i, len(want)-1)])
		}
	}
	if len(s) != len(want) {
		t.Errorf("%d steps", len(s))
	}
}

// What is wrong is quoted, and named by its word.
func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"":                                "the script is empty",
		"# all of it":                     "the script is empty",
		"kill leader for 10s":             `"kill leader for 10s": "kill": expected a start time`,
		"10 kill leader":                  `"10": expected a start time`,
		"5s kill 1 for 1s; 10s kil 2":     `"10s kil 2": "kil": expected one of kill, restart`,
		"10s kill":                        `"": expected node numbers`,
		"10s kill laeder":                 `"laeder": expected node numbers`,
		"10s kill 4":                      `"4": the cluster has nodes 1 to 3`,
		"10s kill client":                 `"client": only allowed after from`,
		"10s kill leader 10s":             `"10s": unexpected word`,
		"10s kill leader for 10":          `"10": expected a duration with a unit`,
		"10s kill leader for 0s":          `"0s": expected a duration with a unit`,
		"10s slow leader":                 `"leader": expected a percentage`,
		"10s lose NaN% 1":                 `"nan%": expected a percentage`,
		"10s slow-disk 1ms+-1ms 1":        `"1ms+-1ms": expected the added delay`,
		"10s kill 1 from 2":               `"from": unexpected word`,
		"10s heal for 3s":                 `"for": unexpected word`,
		"20s kill 1 for 1s; 10s kill 2":   "put the steps in order",
		"calm kill 1 for 1s; 10s kill 2":  "write +10s or calm",
		"10s kill 1; calm kill 2 for 10s": `steady state cannot return during "10s kill 1"`,
	} {
		if _, err := Parse(text, 3); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestOn(t *testing.T) {
	for text, want := range map[string]string{
		"0s kill leader":                     "there is no leader",
		"0s cut 1 from 1":                    "a node cannot be partitioned from itself",
		"0s kill 1,2,3":                      "",
		"0s kill 1,follower":                 "there is no leader",
		"0s kill leader,follower,follower":   "there is no leader",
		"0s kill follower,follower,follower": "there is no leader",
	} {
		s, err := Parse(text, 3)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = s[0].Resolve([]int{1, 2, 3}, nil, 0); (err == nil) != (want == "") || err != nil && err.Error() != want {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	s, _ := Parse("0s kill leader,follower,follower; 0s kill follower,follower,follower", 3)
	if f, err := s[0].Resolve([]int{1, 2, 3}, nil, 3); err != nil || len(f.Nodes) != 3 {
		t.Errorf("%+v, %v", f, err)
	}
	if _, err := s[1].Resolve([]int{1, 2, 3}, nil, 3); err == nil {
		t.Error("three followers of three nodes")
	}
}

func TestLongest(t *testing.T) {
	s, err := Parse("10s kill 1 for 20s; 15s pause 2 for 1s; +4s kill 3 for 1s; calm kill 1 for 5s", 3)
	if err != nil {
		t.Fatal(err)
	}
	// Until 30 + 1 s, calm 60 s later, 5 + 1 s, and calm once more.
	if got := s.Longest(time.Second, time.Minute); got != 157*time.Second {
		t.Error(got)
	}
}

// Whatever is written is a script or one line of an error, and a step reads as it is
// recorded.
func FuzzParse(f *testing.F) {
	f.Add("10s kill leader for 10s; calm cut leader out from nodes,client for 8s # x\n+1s lose 5% 1,2 in", 3)
	f.Add("0s delay 1ms+-1ms follower; +0s heal; calm transfer to 1; calm slow 1e-9% nodes", 5)
	f.Add("1s kill 2; +0s replace 2; 5s add; calm remove leader; +1s rate 2x for 1s", 2)
	f.Add("1s add node; 2s rate 2x for 1s; calm replace follower; calm transfer; calm remove 1", 2)
	f.Add("1s power-off nodes for 1s; 1s compact; +0s defragment leader,2; +5ms corrupt follower; calm Power Off 1 until served", 2)
	f.Add("1s corrupt nodes for 1s; 2s defrag 1; 3s poweroff leader; 4s heal", 0)
	f.Add("1s kill zone a for 1s; 2s cut Zone b,zone use1-az3 in from zone a,client; 3s transfer to zone c; 4s lose 1% zone a,1", 4)
	f.Add("1s remove 2; 2s pause zones b; 3s cut zone; 4s kill zone 1,2", 2)
	f.Fuzz(func(t *testing.T, text string, nodes int) {
		nodes = 1 + (nodes&0xff)%7
		s, err := Parse(text, nodes)
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("%q", err)
			}
			return
		}
		if s.Longest(0, 0) < 0 {
			t.Fatalf("%q takes %v", text, s.Longest(0, 0))
		}
		parsed, all := s, []int{1, 2, 3, 4, 5, 6, 7}
		if s, err = s.InZones(strings.Fields("use1-az1 use1-az1 use1-az2 use1-az2 use1-az3 use1-az1 use1-az1")[:nodes]); err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("%q", err)
			}
			return
		}
		if err := s.Check(Cluster{Members: all[:nodes], Spares: all[nodes:], Leader: 1}); err != nil && (!s.ChangesMembers() && !s.Has(Corrupt) || strings.Contains(err.Error(), "\n")) {
			t.Fatalf("%q: %q", text, err)
		}
		var lines []string
		for _, x := range s {
			lines = append(lines, x.Text)
			for leader := range nodes + 1 {
				fault, err := x.Resolve(all[:nodes], nil, leader)
				if err == nil && len(fault.Nodes) == 0 && fault.Kind != Heal && fault.Kind != Add && fault.Kind != Spike && fault.Kind != Compact {
					t.Fatalf("%q is done to nobody", x.Text)
				}
			}
		}
		if again, err := Parse(strings.Join(lines, "; "), nodes); err != nil || !reflect.DeepEqual(again, parsed) {
			t.Fatalf("%q reads as %+v, %v", lines, again, err)
		}
	})
}

func TestNodesFromNodes(t *testing.T) {
	for text, want := range map[string]string{
		"0s cut nodes from nodes":        "[1 2 3] [1 2 3]",
		"0s delay 5ms 1,2,3 from nodes":  "[1 2 3] [1 2 3]",
		"0s cut nodes from nodes,client": "[1 2 3] [0 1 2 3]",
		"0s cut 1,2 from nodes":          "[1 2] [3]",
	} {
		s, err := Parse(text, 3)
		if err != nil {
			t.Fatal(err)
		}
		if f, err := s[0].Resolve([]int{1, 2, 3}, nil, 0); err != nil || fmt.Sprint(f.Nodes, f.Others) != want {
			t.Errorf("%q: %+v, %v; want %s", text, f, err, want)
		}
	}
	s, _ := Parse("0s cut nodes from nodes", 1)
	if f, err := s[0].Resolve([]int{1}, nil, 1); err == nil {
		t.Errorf("a single node has no link to another: %+v", f)
	}
}
