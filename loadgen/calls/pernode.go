package calls

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// The nodes are asked who leads every askOften while calls fail or no write has been
	// acknowledged for suspectAfter, and otherwise every askRarely.
	askOften     = 20 * time.Millisecond
	askRarely    = time.Second
	suspectAfter = 100 * time.Millisecond
	// A frozen node delays each answer by the timeout, so that is twice the last complete answer's
	// time. It is askLongest at first, and after slowAfter without a leader.
	askLongest = 2 * time.Second
	slowAfter  = 5 * time.Second
	// grace is how long calls to a former leader may go on.
	grace = time.Second
)

// NodeClient is a Client that selects the node itself. It implements [loadgen.Pinner].
type NodeClient struct {
	*Client
	status func(context.Context) []loadgen.NodeStatus
	start  sync.Once
	routes atomic.Pointer[[]route] // by Raft group
	opened atomic.Bool             // several groups have all had a leader
	told   int                     // the last leader that the lane has seen
	failed atomic.Bool             // a call has, since the last question
}

// route is the way to one Raft group.
type route struct {
	target  atomic.Pointer[target] // nil while no leader is known
	last    *target                // only follow uses it
	writing atomic.Int64           // outstanding writes
	wroteAt atomic.Int64           // when one was last acknowledged, or sent with none outstanding
}

func (c *NodeClient) route(key uint64) *route {
	routes := *c.routes.Load()
	return &routes[loadgen.GroupOf(key, len(routes))]
}

// target is the node that gets the requests. Its context ends after another has replaced it.
type target struct {
	node   int
	term   uint64
	ctx    context.Context
	cancel context.CancelFunc
}

// PerNode is like New for a library that talks to one node, which is counted from 1. Requests go to
// the leader that status, usually the System's Status, reports. Each is made once and never retried,
// and its ctx ends a second after another node has taken over. dial is called when a connection
// first needs a node, and again if it failed. The Call must reconnect by itself.
//
// If the status has Groups, each request goes to the leader of its key's group.
//
// Unlike New, PerNode lets a fault run probe every node, and the safety check compare their local reads.
func PerNode(w loadgen.Wiring, status func(context.Context) []loadgen.NodeStatus, dial func(ctx context.Context, node int) (Call, error)) (_ *NodeClient, err error) {
	c := &NodeClient{status: status}
	c.routes.Store(&[]route{{}})
	c.Client, err = New(w, func(ctx context.Context) (Call, error) {
		conn := &connection{dial: func(node int) (Call, error) { return dial(ctx, node) }, nodes: map[int]*dialing{}}
		return func(_ context.Context, op loadgen.Operation, value []byte) ([]byte, error) {
			read, err := c.call(conn, op, value)
			if err != nil {
				c.failed.Store(true)
			}
			return read, err
		}, nil
	})
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Capabilities returns what to pass to [loadgen.DeclareClient].
func (c *NodeClient) Capabilities() loadgen.ClientCapabilities {
	return loadgen.ClientCapabilities{Library: true, Pinner: c, GroupRouter: c}
}

// Pin implements loadgen.Pinner.
func (c *NodeClient) Pin(node int) {
	c.start.Do(func() { c.route(0).target.Store(&target{node: node, ctx: c.ctx}) })
}

// Ready implements loadgen.Client.
func (c *NodeClient) Ready() bool {
	c.start.Do(func() { go c.follow() })
	return c.opened.Load() || len(*c.routes.Load()) == 1 && c.LeaderFor(0) != 0
}

// LeaderFor implements loadgen.GroupRouter.
func (c *NodeClient) LeaderFor(key uint64) int {
	if t := c.route(key).target.Load(); t != nil {
		return t.node
	}
	return 0
}

// Submit implements loadgen.Client.
func (c *NodeClient) Submit(id uint32, op loadgen.Operation) bool {
	if t := c.route(0).target.Load(); t != nil && t.node != c.told && !c.opened.Load() {
		if c.told != 0 {
			c.w.Event(record.Event{Kind: record.Leads, Node: t.node, Term: t.term})
		}
		c.told = t.node
	}
	return c.Ready() && c.Client.Submit(id, op)
}

// Wait implements loadgen.Client. Without a leader it returns early, because finding one does not wake it.
func (c *NodeClient) Wait(until int64) int {
	if !c.Ready() {
		until = min(until, c.w.Clock.Now()+int64(askOften))
	}
	return c.Client.Wait(until)
}

func (c *NodeClient) call(conn *connection, op loadgen.Operation, value []byte) ([]byte, error) {
	r := c.route(op.Key)
	t := r.target.Load()
	if t == nil {
		return nil, fmt.Errorf("no node leads: %w", ErrNotApplied)
	}
	if op.Kind == loadgen.Write {
		if r.writing.Add(1) == 1 {
			r.wroteAt.Store(c.w.Clock.Now())
		}
		defer r.writing.Add(-1)
	}
	call, err := conn.to(t)
	if err != nil {
		return nil, fmt.Errorf("node %d: %w: %w", t.node, err, ErrNotApplied)
	}
	read, err := call(t.ctx, op, value)
	if err == nil && op.Kind == loadgen.Write {
		r.wroteAt.Store(c.w.Clock.Now())
	}
	return read, err
}

// follow keeps the target up to date until the client is closed.
func (c *NodeClient) follow() {
	var asked, found time.Time
	for timeout := askLongest; c.ctx.Err() == nil; time.Sleep(askOften) {
		if !c.failed.Swap(false) && !c.suspects() && time.Since(asked) < askRarely {
			continue
		}
		if asked = time.Now(); asked.Sub(found) > slowAfter {
			timeout = askLongest
		}
		ctx, cancel := context.WithTimeout(loadgen.Polling(c.ctx), timeout)
		nodes := c.status(ctx)
		cancel()
		complete := time.Since(asked) < timeout
		if complete {
			timeout = min(max(suspectAfter, 2*time.Since(asked)), askLongest)
		}
		if c.update(nodes, complete) {
			found = time.Now()
		}
	}
}

// suspects reports whether some group is stalled or has no leader.
func (c *NodeClient) suspects() bool {
	routes, now := *c.routes.Load(), c.w.Clock.Now()
	for i := range routes {
		if r := &routes[i]; r.target.Load() == nil || r.writing.Load() > 0 && now-r.wroteAt.Load() > int64(suspectAfter) {
			return true
		}
	}
	return false
}

// update takes the leaders from a status, and reports whether every group has one.
func (c *NodeClient) update(nodes []loadgen.NodeStatus, complete bool) (led bool) {
	routes := *c.routes.Load()
	if groups := loadgen.GroupCount(nodes); groups > len(routes) {
		routes = make([]route, groups)
		c.routes.Store(&routes)
	}
	led = true
	for group, view := range loadgen.ByGroup(nodes) {
		r := &routes[group]
		if leader := loadgen.Leading(view); leader != nil {
			r.last = c.succeed(r.last, leader)
			r.target.Store(r.last)
		} else if led = false; complete { // otherwise the leader may only be slow
			r.target.Store(nil)
		}
	}
	if led && len(routes) > 1 {
		c.opened.Store(true)
	}
	return led
}

// succeed returns the target for a leader. last may be nil.
func (c *NodeClient) succeed(last *target, leader *loadgen.NodeStatus) *target {
	if last != nil && last.node == leader.Node {
		return last
	} else if last != nil {
		time.AfterFunc(grace, last.cancel)
	}
	t := &target{node: leader.Node, term: leader.Term}
	t.ctx, t.cancel = context.WithCancel(c.ctx)
	return t
}

// connection has a Call for each node that it has needed.
type connection struct {
	dial  func(node int) (Call, error)
	mu    sync.Mutex
	nodes map[int]*dialing
}

type dialing struct {
	done chan struct{}
	call Call
	err  error
}

func (c *connection) to(t *target) (Call, error) {
	c.mu.Lock()
	d := c.nodes[t.node]
	if d == nil {
		d = &dialing{done: make(chan struct{})}
		c.nodes[t.node] = d
		go func() { // an unreachable node must not hold requests beyond its leadership
			defer close(d.done)
			if d.call, d.err = c.dial(t.node); d.err != nil {
				c.mu.Lock()
				defer c.mu.Unlock()
				delete(c.nodes, t.node)
			}
		}()
	}
	c.mu.Unlock()
	select {
	case <-d.done:
		return d.call, d.err
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	}
}
