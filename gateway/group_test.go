package gateway

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"

	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
)

const testGroups = 6

// groupCluster is three servers with scripted groups. Node 1 + group mod 3 leads at first.
type groupCluster struct {
	*clienttest.Rig
	system   *remote
	servers  [3]*Server
	changes  [3]*Changes
	replicas [3][testGroups]*serverScript

	mu      sync.Mutex
	applied [3][testGroups]int
	// intercept runs on the node's goroutine, and reports whether it has taken the proposals.
	intercept func(node, group int, batch []Proposal, sink Sink) bool
}

func onBothFrontEnds(t *testing.T, w loadgen.Wiring, opts ServerOptions, test func(*testing.T, *groupCluster)) {
	t.Run("gRPC", func(t *testing.T) { test(t, startGroups(t, w, opts, (*Server).Serve, system)) })
	t.Run("common", func(t *testing.T) { test(t, startGroups(t, w, opts, (*Server).ServeCommon, commonSystem)) })
}

func startGroups(t *testing.T, w loadgen.Wiring, opts ServerOptions, serve func(*Server, net.Listener) error, open func([]netip.AddrPort) *remote) *groupCluster {
	c := new(groupCluster)
	var addrs []netip.AddrPort
	for i := range c.servers {
		groups := make([]Group, testGroups)
		for group := range groups {
			c.replicas[i][group] = &serverScript{
				leadership: Leadership{Leader: group%3 + 1, Term: 1},
				propose:    func(batch []Proposal, sink Sink) { c.propose(t, i+1, group, batch, sink) },
			}
			groups[group] = Group{c.replicas[i][group], kv.NewGroup(testGroups)}
		}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		opts.Self, c.changes[i] = i+1, NewChanges(testGroups)
		server := NewGroupServer(groups, c.changes[i], opts)
		c.servers[i], addrs = server, append(addrs, l.Addr().(*net.TCPAddr).AddrPort())
		go serve(server, l)
		t.Cleanup(func() {
			now, cancel := context.WithCancel(context.Background())
			cancel()
			server.Stop(now)
		})
	}
	c.system = open(addrs)
	c.Rig = clienttest.NewRig(t, w, func(w loadgen.Wiring) (clienttest.Client, error) {
		client, err := c.system.Dial(w)
		if err != nil {
			return nil, err
		}
		return loadgen.Underlying(client).(clienttest.Client), nil
	})
	c.Ready()
	return c
}

func (c *groupCluster) propose(t *testing.T, node, group int, batch []Proposal, sink Sink) {
	c.mu.Lock()
	intercept := c.intercept
	c.mu.Unlock()
	if intercept != nil && intercept(node, group, batch, sink) {
		return
	}
	for _, p := range batch {
		if key := kv.Key(p.Command); loadgen.GroupOf(key, testGroups) != group {
			t.Errorf("group %d got key %d", group, key)
		}
		if c.replicas[node-1][group].Leadership().Leader != node {
			sink.Done(p.ID, Rejected, errors.New("not the leader"))
			continue
		}
		c.mu.Lock()
		c.applied[node-1][group]++
		c.mu.Unlock()
		sink.Done(p.ID, Applied, nil)
	}
}

func (c *groupCluster) on(intercept func(node, group int, batch []Proposal, sink Sink) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.intercept = intercept
}

// lead changes a group's leader on the nodes, whose adapters report it.
func (c *groupCluster) lead(group, leader int, term uint64, nodes ...int) {
	for _, node := range nodes {
		c.replicas[node-1][group].lead(leader, term)
		c.changes[node-1].Mark(group)
	}
}

func (c *groupCluster) wantApplied(t *testing.T, want [3][testGroups]int) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.applied != want {
		t.Errorf("applied by node and group: %v, want %v", c.applied, want)
	}
}

func TestGroupsFollowTheirLeaders(t *testing.T) {
	onBothFrontEnds(t, loadgen.Wiring{Slots: 2 * testGroups, Size: 16}, ServerOptions{}, func(t *testing.T, c *groupCluster) {
		c.All()
		c.Idle()
		c.wantApplied(t, [3][testGroups]int{{0: 2, 3: 2}, {1: 2, 4: 2}, {2: 2, 5: 2}})

		// No request is under way, so only a pushed change can reach the client.
		router := c.Client.(loadgen.GroupRouter)
		c.lead(3, 0, 2, 1, 2, 3)
		c.Until("the loss of a leader", func() bool { return router.LeaderFor(3) == 0 })
		c.All()
		c.Until("the other groups", func() bool { return c.InFlight <= 2 })
		c.Clock.Leap(2e9)
		c.Idle()
		c.WantEnds(22, 2, 0)
		c.lead(3, 2, 2, 1, 2, 3)
		c.Until("the next leader", func() bool { return router.LeaderFor(3) != 0 })
		c.All()
		c.Idle()
		c.wantApplied(t, [3][testGroups]int{{0: 6, 3: 2}, {1: 6, 3: 2, 4: 6}, {2: 6, 5: 6}})

		leaders := func(n loadgen.NodeStatus) (all []int) {
			for _, g := range n.Groups {
				all = append(all, g.Leader)
			}
			return all
		}
		if n := c.system.Status(t.Context())[2]; !slices.Equal(leaders(n), []int{1, 2, 3, 2, 2, 3}) {
			t.Errorf("status %+v", n)
		}
	})
}

// A rejection is repeated elsewhere if the node has lost the group, also if its adapter has not
// reported that. The rejection of a leader is final.
func TestGroupRejections(t *testing.T) {
	onBothFrontEnds(t, loadgen.Wiring{Slots: testGroups, Size: 16}, ServerOptions{}, func(t *testing.T, c *groupCluster) {
		c.on(func(node, group int, batch []Proposal, sink Sink) bool {
			if node == 1 && group == 0 {
				c.replicas[0][0].lead(3, 2)
				c.lead(0, 3, 2, 2, 3)
			} else if group == 1 {
				serverEndAll(Rejected, errors.New("full"))(batch, sink)
			}
			return group == 1
		})
		c.All()
		c.Idle()
		c.WantEnds(5, 1, 0)
		c.wantApplied(t, [3][testGroups]int{{3: 1}, {4: 1}, {0: 1, 2: 1, 5: 1}})
	})
}

// toGroupZero sends every request to group 0.
type toGroupZero struct{ clienttest.Client }

func (c toGroupZero) Submit(id uint32, op loadgen.Operation) bool {
	op.Key -= op.Key % testGroups
	return c.Client.Submit(id, op)
}

// The kernel ends the stalled connection after sock.Timeout of real time, so the other groups
// get only one request each, behind a backlog that exceeds that connection's buffers.
func TestNodeThatStopsReadingDelaysNoOtherGroups(t *testing.T) {
	const backlog, slots = 400, 400 + testGroups
	const others = 2 * testGroups / 3 // the groups that node 1 does not lead
	onBothFrontEnds(t, loadgen.Wiring{Slots: slots, Size: 64 << 10}, ServerOptions{}, func(t *testing.T, c *groupCluster) {
		resumed := make(chan struct{})
		resume := sync.OnceFunc(func() { close(resumed) })
		defer resume()
		c.on(func(node, _ int, _ []Proposal, _ Sink) bool {
			if node == 1 {
				<-resumed
			}
			return false
		})
		client := c.Client
		c.Client = toGroupZero{client}
		c.Submit(0, backlog)
		c.Client = client
		c.Submit(backlog, slots)
		c.Until("the other nodes' groups", func() bool { return c.InFlight <= slots-others })
		c.WantEnds(others, 0, 0)
		resume()
		c.Idle()
		c.WantEnds(slots, 0, 0)
	})
}

// A stalled group's write holds its own bytes, and not those of the message that it came in.
func TestStalledGroupLeavesTheServersBytes(t *testing.T) {
	const rounds, size = 20, 1000
	// Node 1 gets two writes per round, of which one stalls.
	opts := ServerOptions{MaxOutstandingBytes: rounds * size * 3 / 2}
	onBothFrontEnds(t, loadgen.Wiring{Slots: rounds * testGroups, Size: size}, opts, func(t *testing.T, c *groupCluster) {
		c.on(func(_, group int, _ []Proposal, _ Sink) bool { return group == 0 })
		for round := range uint32(rounds) {
			c.Submit(round*testGroups, (round+1)*testGroups)
			c.Until("the other groups", func() bool { return c.InFlight == int(round+1) })
		}
		c.WantEnds(rounds*(testGroups-1), 0, 0)
		if held := c.servers[1].bytes.Load(); held != 0 {
			t.Errorf("a server without outstanding writes holds %d bytes", held)
		}
	})
}
