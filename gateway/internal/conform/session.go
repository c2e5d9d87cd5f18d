package conform

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// session is one attempt at a rule. Its connections close when ctx ends.
type session struct {
	*writes
	view
	ctx     context.Context
	cancel  func()
	addrs   []netip.AddrPort
	members []int
	leader  int
	term    uint64
	initial *pb.StatusResponse // the leader's status when the session began

	emulation *Emulation
	details   []string // what the rule has measured
}

var errNoLeader = errors.New("no leader")

// askTimeout bounds one node's status during the search for the leader.
const askTimeout = 5 * time.Second

// open waits for a leader, with several Raft groups for that of the last one. It does not wait if no
// node speaks the protocol.
func open(ctx context.Context, addrs []netip.AddrPort, w *writes, timeout time.Duration) (*session, error) {
	s := &session{writes: w, addrs: addrs}
	s.ctx, s.cancel = context.WithTimeout(ctx, timeout)
	for {
		var errs []error
		for node := 1; node <= len(addrs); node++ {
			quick := *s
			quick.ctx, quick.cancel = context.WithTimeout(s.ctx, askTimeout)
			r, err := quick.wholeStatus(node)
			quick.cancel()
			if err != nil {
				errs = append(errs, err)
				continue
			}
			v := lastGroup(r)
			if r, _ = v.of(r); int(r.Leader) == node && r.Term >= s.term {
				s.view = v
				s.follow(node, r)
			}
		}
		if s.leader != 0 {
			return s, nil
		}
		if len(errs) == len(addrs) && !errors.Is(errs[0], context.DeadlineExceeded) {
			s.cancel()
			return nil, fmt.Errorf("%w: %v: start the nodes with FRONTEND=common", errNoLeader, errs[0])
		}
		if !s.pause() {
			s.cancel()
			return nil, fmt.Errorf("%w within %v: check the order of the hosts and the nodes' logs", errNoLeader, timeout)
		}
	}
}

func (s *session) follow(leader int, r *pb.StatusResponse) {
	s.leader, s.term, s.initial, s.members = leader, r.Term, r, nil
	listed := slices.Concat(r.Voters, r.Learners)
	for node := 1; node <= len(s.addrs); node++ {
		if len(listed) == 0 || slices.Contains(listed, uint32(node)) {
			s.members = append(s.members, node)
		}
	}
}

// pause waits a moment, and reports whether there is time left.
func (s *session) pause() bool { return wait.Sleep(s.ctx, 20*time.Millisecond) }

// eventually repeats f until it succeeds, and otherwise returns its last finding.
func (s *session) eventually(f func() error) error {
	err := f()
	for err != nil && s.pause() {
		if next := f(); !errors.Is(next, context.DeadlineExceeded) {
			err = next
		}
	}
	return err
}

func (s *session) dial(node int) (*frame.Conn, error) {
	c, err := frame.Dial(s.ctx, s.addrs[node-1])
	if err != nil {
		return nil, fmt.Errorf("node %d at %s: %w", node, s.addrs[node-1], err)
	}
	return c, nil
}

func (s *session) call(node int, kind frame.Kind, request, response proto.Message) error {
	c, err := s.dial(node)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Call(kind, request, response); err != nil {
		return fmt.Errorf("node %d: %s: %w", node, proto.MessageName(request).Name(), err)
	}
	return nil
}

func (s *session) wholeStatus(node int) (*pb.StatusResponse, error) {
	r := new(pb.StatusResponse)
	return r, s.call(node, frame.Status, &pb.StatusRequest{}, r)
}

// status returns a node's status in the session's group.
func (s *session) status(node int) (*pb.StatusResponse, error) {
	r, err := s.wholeStatus(node)
	if err != nil {
		return r, err
	}
	return s.of(r)
}

// values returns what node holds under the keys, in as many calls as that takes.
func (s *session) values(node int, keys ...uint64) (values [][]byte, err error) {
	for len(keys) > 0 {
		var r pb.ValuesResponse
		if err := s.call(node, frame.Values, &pb.ValuesRequest{Keys: keys}, &r); err != nil {
			return nil, err
		}
		if len(r.Values) == 0 || len(r.Values) > len(keys) {
			return nil, fmt.Errorf("node %d returned %d values for %d keys", node, len(r.Values), len(keys))
		}
		values, keys = append(values, r.Values...), keys[len(r.Values):]
	}
	return values, nil
}

// holds checks that node has the values of the commands.
func (s *session) holds(node int, commands ...[]byte) error {
	var keys []uint64
	for _, command := range commands {
		keys = append(keys, kv.Key(command))
	}
	values, err := s.values(node, keys...)
	for i, v := range values {
		if err := same(v, kv.Value(commands[i])); err != nil {
			return fmt.Errorf("node %d: Values: %w", node, err)
		}
	}
	return err
}

func same(got, want []byte) error {
	if !slices.Equal(got, want) {
		return fmt.Errorf("%d bytes [%.12x] instead of %d bytes [%.12x]", len(got), got, len(want), want)
	}
	return nil
}

// follower returns a member that does not lead.
func (s *session) follower() (int, error) {
	for _, node := range s.members {
		if node != s.leader {
			return node, nil
		}
	}
	return 0, notApplicable("the cluster has one node")
}

// writes makes commands whose keys and numbers no run uses.
type writes struct{ key, number uint64 }

func newWrites() *writes {
	return &writes{key: 1<<63 | rand.Uint64N(1<<62), number: (1 + rand.Uint64N(1<<20)) << 28}
}

// newKey returns a key of the session's group.
func (s *session) newKey() uint64 {
	for s.key++; loadgen.GroupOf(s.key, max(1, s.groups)) != s.group; {
		s.key++
	}
	return s.key
}

// newChunks returns the first number of n unused chunks of the write set.
func (w *writes) newChunks(n uint64) uint64 {
	first := (w.number/requests.ChunkBits + 1) * requests.ChunkBits
	w.number = first + n*requests.ChunkBits
	return first
}

// command sets key to a value of size bytes, at least 8, with a new number.
func (w *writes) command(key uint64, size int) []byte {
	w.number++
	c := numbered(key, w.number)
	for i := requests.NumberLen; i < size; i++ {
		c = append(c, byte(rand.Uint32()))
	}
	return c
}

// commands writes 64 bytes to each of n new keys.
func (s *session) commands(n int) (all [][]byte) {
	for range n {
		all = append(all, s.command(s.newKey(), 64))
	}
	return all
}

func numbered(key, number uint64) []byte {
	return binary.LittleEndian.AppendUint64(kv.Append(nil, key, nil), number)
}
