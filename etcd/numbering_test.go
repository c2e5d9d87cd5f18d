package etcd

import (
	"slices"
	"testing"

	"raftrig/loadgen"
)

// A member that is down at the first poll must not be numbered as a stranger for the whole run.
func TestSilentMemberKeepsItsHostsNumber(t *testing.T) {
	s := &system{}
	s.hosts = []string{"a", "b", "c"}
	list := []listed{
		{id: 10, peer: "http://a:2380"}, {id: 20, peer: "http://private:2380"}, {id: 30, peer: "http://c:2380"},
		{id: 40, peer: "http://b:2381", learner: true},
	}
	for _, third := range []uint64{0, 30} {
		var n loadgen.NodeStatus
		hosts := make([]member, 3)
		hosts[0].member, hosts[1].member, hosts[2].member = 10, 20, third
		s.numbers.roles(&n, list, hosts, s.nodeOf)
		if !slices.Equal(n.Voters, []int{1, 2, 3}) || !slices.Equal(n.Learners, []int{4}) {
			t.Errorf("with ID %d from host 3: voters %v, learners %v", third, n.Voters, n.Learners)
		}
	}
}
