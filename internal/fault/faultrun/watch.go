package faultrun

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// maxChanges bounds what a MemberWatch keeps.
const maxChanges = 100

// MemberWatch collects the changes of the leader's configuration, and the nodes' terms, from status
// polls. A nil MemberWatch does nothing. It is safe for concurrent use.
type MemberWatch struct {
	mu      sync.Mutex
	roles   map[int]string // nil until a leader has reported its members
	term    uint64
	known   time.Time // when the poll behind roles returned
	changes []record.MemberChange
	times   []time.Time
	terms   []terms // by Raft group
}

// Watch starts from the members' status before a run, in a cluster with so many hosts. Unless it is
// an existing cluster, the roster's non-voters should be learners, and the other members and no other
// host voters. A nil roster has no non-voters.
func (r *Roster) Watch(members []loadgen.NodeStatus, hosts int) *MemberWatch {
	w := new(MemberWatch)
	w.Note(time.Now(), members)
	for id := 1; id <= hosts && w.roles != nil && loadgen.Foreign(members) == nil; id++ {
		want := record.NonMember
		if i := slices.IndexFunc(members, func(n loadgen.NodeStatus) bool { return n.Node == id }); i >= 0 && members[i].Err != nil {
			continue // the run is degraded anyway
		} else if slices.Contains(r.NonVoters(), id) {
			want = record.Learner
		} else if i >= 0 {
			want = record.Voter
		}
		w.add(time.Time{}, id, want, cmp.Or(w.roles[id], record.NonMember))
	}
	return w
}

func (w *MemberWatch) add(at time.Time, node int, from, to string) {
	if from != to && len(w.changes) < maxChanges {
		w.changes, w.times = append(w.changes, record.MemberChange{Node: node, From: from, To: to}), append(w.times, at)
	}
}

// Note takes the result of a poll that began at a time and has just returned.
func (w *MemberWatch) Note(began time.Time, nodes []loadgen.NodeStatus) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for group, view := range loadgen.ByGroup(nodes) {
		if group == len(w.terms) {
			w.terms = append(w.terms, terms{})
		}
		w.terms[group].note(began, view)
	}
	leader := loadgen.Leading(nodes)
	if leader == nil || len(leader.Voters) == 0 {
		return
	}
	roles := map[int]string{}
	for _, id := range leader.Learners {
		roles[id] = record.Learner
	}
	for _, id := range leader.Voters {
		roles[id] = record.Voter
	}
	// A deposed leader, or a poll that overlapped the last change, may have an older view.
	if leader.Term < w.term || !began.After(w.known) {
		return
	}
	if w.term = leader.Term; maps.Equal(roles, w.roles) {
		return
	}
	now := time.Now()
	if w.roles != nil {
		ids := slices.Sorted(maps.Keys(roles))
		for _, id := range slices.Sorted(maps.Keys(w.roles)) {
			if roles[id] == "" {
				ids = append(ids, id)
			}
		}
		for _, id := range ids {
			w.add(now, id, cmp.Or(w.roles[id], record.NonMember), cmp.Or(roles[id], record.NonMember))
		}
	}
	w.roles, w.known = roles, now
}

// Unscripted returns the changes that no fault of the run explains. forms means that the
// product's client adds a restarted node to the cluster again.
func (w *MemberWatch) Unscripted(run *record.Run, forms bool) (changes []record.MemberChange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, c := range w.changes {
		if !w.times[i].IsZero() {
			c.AtS = max(1e-3, w.times[i].Sub(run.Started).Seconds())
		}
		if !slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return explains(f, c, forms) }) {
			changes = append(changes, c)
		}
	}
	return changes
}

func explains(f record.Fault, c record.MemberChange, forms bool) bool {
	switch m := f.Membership; {
	case c.AtS == 0 || c.AtS < f.BegunAtS[0]:
		return false
	case forms && slices.Contains(slices.Concat(f.Ended, f.Restarted), c.Node):
		return true
	case m == nil:
		return forms && slices.Contains(f.Nodes, c.Node)
	case c.Node == m.Added:
		return m.Failure != "" || c.From != record.Voter && c.To != record.NonMember
	default:
		return c.Node == m.Removed && c.From != record.NonMember && c.To != record.Voter
	}
}
