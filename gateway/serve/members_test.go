package serve

import (
	"strings"
	"testing"

	"raftrig/gateway"
)

type fixedMembers struct {
	gateway.Replica
	gateway.Reconfigurable
	members gateway.Members
}

func (f fixedMembers) Members() gateway.Members { return f.members }

// Data opens with or without spares, until one of them is a member.
func TestDataAndSpares(t *testing.T) {
	without := Options{ID: 1, Peers: map[int]string{1: "a:1", 2: "b:1"}, DataDir: t.TempDir()}
	with, larger := without, without
	with.Peers, with.Voters = map[int]string{1: "a:1", 2: "b:1", 3: "c:1"}, 2
	larger.Peers = with.Peers
	for _, o := range []Options{without, with, without} {
		d, err := o.OpenDataDir()
		if err != nil {
			t.Fatal(err)
		}
		d.Close()
	}
	if _, err := larger.OpenDataDir(); err == nil {
		t.Error("opened the data with other founders")
	}
	if with.layout() == larger.layout() {
		t.Error("nodes that disagree on -voters would talk to each other")
	}
	node := fixedMembers{members: gateway.Members{Voters: []int{1, 2}, Learners: []int{3}}}
	if err := with.checkMembers(node); err != nil {
		t.Error(err)
	}
	if err := without.checkMembers(node); err == nil || !strings.Contains(err.Error(), "node 3 was added") {
		t.Errorf("a member without an address: %v", err)
	}
}
