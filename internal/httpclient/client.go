package httpclient

import (
	"slices"

	"raftrig/internal/httpclient/http1"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// answerEvery bounds a lane's sleep while it awaits a status, in nanoseconds.
const answerEvery = 2_000_000

// client is a follow.Client whose questions for the leader are answered from the System's statuses.
type client struct {
	*follow.Client
	protocol *protocol
	pinned   bool
	answerAt int64
}

// declare returns the system with its capabilities.
func (s *System) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread:  true,
		Safety:     loadgen.Safety{SelfTest: s.SelfTest, FailedWriteRead: s.FailedWriteRead, Transcribe: s.Transcribe},
		Membership: loadgen.Membership{ProbeMembers: s.ProbeMembers},
	})
}

// Dial implements loadgen.System.
func (s *System) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	p := newProtocol(s, w)
	// A deposed leader may never answer, so requests need the deadline of Forgetful.
	c, err := follow.New(w, s.addrs, p, follow.Options{In: http1.MaxLine + min(w.Size, 56<<10), Request: p.longestRequest(), OneRequest: true, Forgetful: true})
	if err != nil {
		return nil, err
	}
	return follow.Declare(&client{Client: c, protocol: p}), nil
}

// Pin implements loadgen.Pinner.
func (c *client) Pin(node int) {
	c.Client.Pin(node)
	c.pinned = true
	c.protocol.questions = slices.DeleteFunc(c.protocol.questions, func(l *follow.Link) bool { return l.Node != node })
}

// Poll implements loadgen.Client.
func (c *client) Poll() int {
	defer c.answer()
	return c.Client.Poll()
}

// Wait implements loadgen.Client.
func (c *client) Wait(until int64) int {
	if len(c.protocol.questions) > 0 {
		until = min(until, c.answerAt)
	}
	defer c.answer()
	return c.Client.Wait(until)
}

// answer tells follow who leads, on each link that has asked and whose node has answered since.
func (c *client) answer() {
	p := c.protocol
	if len(p.questions) == 0 {
		return
	}
	c.answerAt = p.w.Clock.Now() + answerEvery
	asked := p.questions
	p.questions, p.spare = p.spare[:0], asked // an answer may lead to new questions
	for _, l := range asked {
		state, latest := l.Own.(*link), p.system.statuses[l.Node-1].latest.Load()
		switch {
		case l.Err() != nil || state.connected && !l.Connected(): // it asks again when it is redialed
			state.asking = false
		case !l.Connected():
			p.questions = append(p.questions, l)
		case c.pinned || !state.tells:
			state.asking = false
			_ = l.Leads(0, 0)
		case latest == state.known:
			state.connected = true
			p.system.refresh(l.Node)
			p.questions = append(p.questions, l)
		default:
			state.asking = false
			leader := 0
			if latest.Leads {
				leader = l.Node
			}
			_ = l.Leads(leader, latest.Term) // it fails only for an unknown node
		}
	}
}
