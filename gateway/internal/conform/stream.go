package conform

import (
	"cmp"
	"errors"
	"fmt"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
)

// stream is a proposal connection.
type stream struct {
	*frame.Conn
	view
	node       int
	hello      *pb.Leadership
	leadership *pb.Leadership             // the latest, of the view's group
	leaders    map[uint32]*pb.GroupLeader // the latest of each group
}

// outcome is the field of a ProposeResponse in which an id was answered.
type outcome string

const (
	applied  outcome = "applied"
	rejected outcome = "rejected"
	unknown  outcome = "unknown"
	read     outcome = "read"
)

type answer struct {
	outcome
	value  []byte
	reason string
}

// connect opens a stream and reads its first response.
func (s *session) connect(node int) (*stream, error) {
	c, err := s.dial(node)
	if err != nil {
		return nil, err
	}
	var r pb.ProposeResponse
	if err := c.Call(frame.Propose, &pb.ProposeRequest{}, &r); err != nil {
		return nil, fmt.Errorf("node %d: the empty ProposeRequest: %w", node, err)
	}
	if r.Leadership == nil {
		return nil, fmt.Errorf("node %d: the first response has no leadership", node)
	}
	st := &stream{Conn: c, view: s.view, node: node, hello: r.Leadership, leaders: map[uint32]*pb.GroupLeader{}}
	return st, st.learn(&r)
}

// learn takes the leaders from a response.
func (st *stream) learn(r *pb.ProposeResponse) error {
	if st.groups == 0 {
		st.leadership = cmp.Or(r.Leadership, st.leadership)
		return nil
	}
	for _, g := range r.Groups {
		if int(g.Group) >= st.groups {
			return fmt.Errorf("node %d reports a leader of group %d, and has %d groups", st.node, g.Group, st.groups)
		}
		st.leaders[g.Group] = g
	}
	g := st.leaders[uint32(st.group)]
	st.leadership = &pb.Leadership{Self: st.hello.Self, Leader: g.GetLeader(), Term: g.GetTerm()}
	return nil
}

// next reads one response. Its Applied includes the timed writes.
func (st *stream) next() (*pb.ProposeResponse, error) {
	r := new(pb.ProposeResponse)
	if err := st.Receive(frame.Propose, r); err != nil {
		return nil, fmt.Errorf("node %d: %w", st.node, err)
	}
	for _, t := range r.Timed {
		r.Applied = append(r.Applied, t.Id)
	}
	return r, st.learn(r)
}

// collect reads until each of the proposals has its answer.
func (st *stream) collect(proposals []*pb.Proposal) (map[uint32]answer, error) {
	open, answers := map[uint32]bool{}, map[uint32]answer{}
	for _, p := range proposals {
		open[p.Id] = true
	}
	for len(open) > 0 {
		r, err := st.next()
		if err != nil {
			return nil, fmt.Errorf("%d of %d proposals are unanswered: %w", len(open), len(proposals), err)
		}
		if len(r.Read) != len(r.Values) {
			return nil, fmt.Errorf("a response has %d values for %d reads", len(r.Values), len(r.Read))
		}
		for how, ids := range map[outcome][]uint32{applied: r.Applied, rejected: r.Rejected, unknown: r.Unknown, read: r.Read} {
			for i, id := range ids {
				if !open[id] {
					return nil, fmt.Errorf("id %d is answered (%s) but not outstanding", id, how)
				}
				a := answer{outcome: how, reason: r.Reason}
				if how == read {
					a.value = r.Values[i]
				}
				answers[id] = a
				delete(open, id)
			}
		}
	}
	return answers, nil
}

// expect collects the answers, which must all have one outcome.
func (st *stream) expect(want outcome, proposals ...*pb.Proposal) (map[uint32]answer, error) {
	answers, err := st.collect(proposals)
	if err != nil {
		return nil, err
	}
	return st.all(want, proposals, answers)
}

// all returns the answers if they have one outcome.
func (st *stream) all(want outcome, proposals []*pb.Proposal, answers map[uint32]answer) (map[uint32]answer, error) {
	for _, p := range proposals {
		if a := answers[p.Id]; a.outcome != want {
			what := fmt.Sprintf("a command of %d bytes", len(p.Command))
			if p.Read != 0 {
				what += fmt.Sprintf(" with read=%v", p.Read)
			}
			return nil, fmt.Errorf("node %d answered %s as %s instead of %s (reason %q)", st.node, what, a.outcome, want, a.reason)
		}
	}
	return answers, nil
}

// propose sends the proposals in one frame, and expects one outcome.
func (st *stream) propose(want outcome, proposals ...*pb.Proposal) (map[uint32]answer, error) {
	answers, err := st.exchange(proposals)
	if err != nil {
		return nil, err
	}
	return st.all(want, proposals, answers)
}

// exchange sends the proposals in one frame, and collects their answers.
func (st *stream) exchange(proposals []*pb.Proposal) (map[uint32]answer, error) {
	sent := make(chan error, 1) // a server may answer before it has read everything
	go func() { sent <- st.Send(frame.Propose, &pb.ProposeRequest{Proposals: proposals}) }()
	answers, err := st.collect(proposals)
	if err != nil {
		return nil, err
	}
	return answers, <-sent
}

func proposalsOf(commands ...[]byte) (all []*pb.Proposal) {
	for i, c := range commands {
		all = append(all, &pb.Proposal{Id: uint32(i), Command: c})
	}
	return all
}

// write has the commands applied.
func (st *stream) write(commands ...[]byte) error {
	_, err := st.propose(applied, proposalsOf(commands...)...)
	return err
}

// reads checks that the commands' keys have their values.
func (st *stream) reads(level pb.Read, commands ...[]byte) error {
	proposals := proposalsOf(commands...)
	for _, p := range proposals {
		p.Command, p.Read = p.Command[:kv.KeySize], level
	}
	answers, err := st.propose(read, proposals...)
	for id, a := range answers {
		if err := same(a.value, kv.Value(commands[id])); err != nil {
			return fmt.Errorf("%v returned %w", level, err)
		}
	}
	return err
}

// write has the leader apply the commands, on a connection of their own.
func (s *session) write(commands ...[]byte) error {
	st, err := s.connect(s.leader)
	if err != nil {
		return err
	}
	defer st.Close()
	return st.write(commands...)
}

// closes checks that the server closes c. It may send frames first.
func closes(c *frame.Conn) error {
	for {
		err := c.Receive(frame.Propose, new(pb.ProposeResponse))
		if errors.Is(err, frame.ErrClosed) {
			return nil
		} else if err != nil && !errors.As(err, new(frame.CallError)) {
			return fmt.Errorf("the connection stays open: %w", err)
		}
	}
}
