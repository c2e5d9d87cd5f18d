package fault

import (
	"context"
	"fmt"
	"strings"

	"raftrig/record"
)

// Steps that change the cluster's members.
const (
	Add     Kind = record.StepAdd     // the next spare joins with an empty disk and becomes a voter
	Remove  Kind = record.StepRemove  // a member is removed and stopped
	Replace Kind = record.StepReplace // Add, then Remove
)

// Return is a fault that starts the most recently removed node with its old data. The node does
// not become a member, and is stopped again when the fault is undone.
const Return Kind = "return"

// AnyNode is the cluster size with which Parse accepts every node's number.
const AnyNode = 99

// Adds reports whether a step of this kind uses a spare.
func (k Kind) Adds() bool { return k == Add || k == Replace }

// Removes reports whether a step of this kind removes a member.
func (k Kind) Removes() bool { return k == Remove || k == Replace }

// ChangesMembers reports whether the kind is Add, Remove or Replace.
func (k Kind) ChangesMembers() bool { return k.Adds() || k.Removes() }

// ChangesMembers reports whether any step does.
func (s Script) ChangesMembers() bool { return s.count(Kind.ChangesMembers) > 0 }

// Spares is the number of spare nodes that the script uses.
func (s Script) Spares() int { return s.count(Kind.Adds) }

// Growth is the most nodes that run at any time beyond the initial members.
func (s Script) Growth() (most int) {
	n := 0
	for _, step := range s {
		if step.Fault.Kind.Adds() {
			n++
			most = max(most, n)
		}
		if step.Fault.Kind.Removes() {
			n--
		}
	}
	return most
}

func (s Script) count(is func(Kind) bool) (n int) {
	for _, step := range s {
		if is(step.Fault.Kind) {
			n++
		}
	}
	return n
}

// parseChange reads what follows add, remove or replace.
func parseChange(s Step, w words, nodes int) (_ Step, err error) {
	kind := s.Fault.Kind
	if kind == Add {
		w.take("node", "spare")
		if len(w) > 0 {
			return s, fmt.Errorf("%q: add takes no argument: it uses the next spare", w[0])
		}
		return s, nil
	}
	who := w.nodeList()
	if who == "" || who == "nodes" || strings.Contains(who, ",") || strings.HasPrefix(who, "zone") {
		return s, fmt.Errorf("%q: expected one node per step: a number, leader or follower, as in %s follower", who, kind)
	}
	if s.who, err = parseWho(who, nodes, false); err == nil && len(w) > 0 {
		err = fmt.Errorf("%q: unexpected word: %s is permanent, and uses the next spare if it needs one", w[0], kind)
	}
	return s, err
}

// Traffic is what a node has received.
type Traffic struct {
	Bytes int64
	// Sampled means that Bytes is a lower bound from the node's sockets, because the node
	// has no network interface of its own.
	Sampled bool
}

// StartSpare implements Maker.
func (f *Fleet) StartSpare(ctx context.Context, node int) (func(context.Context) (Traffic, error), error) {
	received := func(ctx context.Context) (Traffic, error) { return request[Traffic](ctx, f, "Received", node) }
	return received, f.call(ctx, "StartSpare", node, new(bool), func() {})
}

// Retire implements Maker.
func (f *Fleet) Retire(ctx context.Context, node int) error {
	return f.call(ctx, "Retire", node, new(bool), func() {})
}

// StartSpare serves Fleet.StartSpare.
func (s *service) StartSpare(node int, _ *bool) error {
	received, err := s.hosts.StartSpare(s.ctx, node)
	if err == nil {
		s.meters.Store(node, received)
	}
	return err
}

// Received serves what Fleet.StartSpare returns.
func (s *service) Received(node int, t *Traffic) (err error) {
	received, ok := s.meters.LoadAndDelete(node)
	if !ok {
		return fmt.Errorf("node %d is not being measured", node)
	}
	*t, err = received.(func(context.Context) (Traffic, error))(s.ctx)
	return err
}

// Retire serves Fleet.Retire.
func (s *service) Retire(node int, _ *bool) error {
	return s.hosts.Retire(s.ctx, node)
}
