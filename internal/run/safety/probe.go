package safety

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// ProbeKeys is how many keys the probe uses. They follow the run's own keys, so they are
// checked however thinly those are sampled.
const ProbeKeys = 2

// With several Raft groups, the probe has a key in each. It uses slidingKeys consecutive ones at a
// time, whose leaders cover the nodes, and moves on by one every second.
const slidingKeys = 6

func probeKeys(groups int) int64 { return int64(max(ProbeKeys, groups)) }

// ProbeConns is how many connections the probe and its markers may open to the leader, if each
// request takes one.
const ProbeConns = 2 * (probeSlots + 1)

const (
	// probeFirst is the offset of the probe's write numbers, far above the lanes'.
	probeFirst = 1_000_000_000
	probeSize  = 64
	// probeTick is the time between two requests to a node that responds. Each unanswered
	// request adds a tick, which spreads probeSlots over 13 s: a paused leader must find
	// reads waiting that were sent after its successor's first write.
	probeTick  = 25 * time.Millisecond
	probeSlots = 32
	// Writes to a node are limited to probeWrites at a time, and pause after an error, so
	// that few of them end with an unknown outcome.
	probeWrites  = 2
	afterRefused = 100 * time.Millisecond
	afterUnknown = time.Second
	// probeDrain is how many ticks Finish waits for outstanding requests.
	probeDrain = 8
)

// Probe reads and writes a few contended keys through every node, leader or not. The
// lanes leave a leader as soon as they know a newer one, so they cannot see split brain.
type Probe struct {
	// Abort is called when Err is set.
	Abort func()
	// Reserved, if set, reports whether a Raft group that the load leaves idle must get no request now.
	Reserved func(group int) bool

	active uint64 // the number of the load's groups; 0 is all
	nodes  []*probed
	origin time.Time
	rng    *rand.Rand
	offset uint64 // of the sliding keys, so that short runs differ in their groups
	err    error
	sentTo [256]bool       // by node
	marked bool            // a marker was acknowledged
	h      history.History // what it has seen; Last is the latest write's number

	stop context.CancelFunc
	done sync.WaitGroup
}

// probed is the probe's client for one node.
type probed struct {
	client  loadgen.Client
	node    uint8
	read    history.Kind
	slots   [probeSlots]history.Op
	free    []uint32
	writes  int   // outstanding
	wait    int   // ticks until the next request
	writeAt int64 // no write before then
	broken  bool  // the client gave up

	lastRead uint64 // the key of the last answered read
	markAt   int64  // no marker before then
}

// NewProbe connects to each node, or to none if the product's client cannot be pinned to one.
// A nil Probe does nothing.
func NewProbe(sys loadgen.System, nodes int, c loadgen.Config) (*Probe, error) {
	p := &Probe{rng: rand.New(rand.NewPCG(c.Seed, probeFirst)), stop: func() {}, Abort: func() {}}
	p.offset = c.Seed % uint64(probeKeys(c.Groups))
	p.active = uint64(c.ActiveGroups)
	p.h.Keys, p.h.Last = c.Keys, c.First+probeFirst
	for node := 1; node <= nodes; node++ {
		client, err := p.dial(sys, node, c, c.Keys+probeKeys(c.Groups))
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("probe of node %d: %w", node, err)
		}
		can, err := loadgen.ClientCapabilitiesOf(client)
		if err != nil {
			p.Close()
			return nil, err
		}
		if can.Pinner == nil {
			p.Close()
			return p, nil
		}
		can.Pinner.Pin(node)
	}
	p.h.Probe = history.Probe{Keys: probeKeys(c.Groups), Consistency: c.Consistency.String()}
	return p, nil
}

// dial adds a client for a node, or for the markers if node is 0.
func (p *Probe) dial(sys loadgen.System, node int, c loadgen.Config, keys int64) (_ loadgen.Client, err error) {
	n := &probed{node: uint8(node), read: history.Read}
	if c.Consistency == loadgen.Local && !c.StrictReads {
		n.read = history.StaleRead
	}
	for id := range uint32(probeSlots) {
		n.free = append(n.free, id)
	}
	n.client, err = sys.Dial(loadgen.Wiring{
		Lanes: 1, Slots: probeSlots, Size: min(c.Size, probeSize), Keys: keys,
		Consistency: c.Consistency, Foreign: c.Foreign, Clock: loadgen.NewSystemClock(),
		Complete: func(id uint32, how loadgen.Completion) { p.completed(n, id, how) },
		Event:    func(record.Event) {},
		Fail: func(err error) {
			if n.broken = true; p.err == nil && misconfigured(err) {
				p.err = err
				p.Abort()
			}
		},
	})
	if err == nil {
		p.nodes = append(p.nodes, n)
	}
	return n.client, err
}

// PerNode reports whether the probe reaches each node.
func (p *Probe) PerNode() bool { return p != nil && p.h.Probe.Keys > 0 }

// Err returns the usage error with which a client gave up, or nil. Call it after Close.
func (p *Probe) Err() error {
	if p == nil {
		return nil
	}
	return p.err
}

// Start begins probing. origin is the run's first instant.
func (p *Probe) Start(origin time.Time) {
	if p == nil || p.nodes == nil {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	p.origin, p.stop = origin, stop
	p.done.Go(func() {
		tick := time.NewTicker(probeTick)
		defer tick.Stop()
		for drain := 0; drain < probeDrain; {
			<-tick.C
			outstanding := 0
			for _, n := range p.nodes {
				n.client.Poll()
				if ctx.Err() == nil {
					p.send(n)
				}
				outstanding += probeSlots - len(n.free)
			}
			if ctx.Err() != nil {
				if drain++; outstanding == 0 {
					return
				}
			}
		}
	})
}

// now is read before a request is submitted and after its reply was polled. That only
// widens the operation's interval, so it cannot cause a false alarm.
func (p *Probe) now() int64 { return time.Since(p.origin).Nanoseconds() }

// send submits n's next request if one is due.
func (p *Probe) send(n *probed) {
	if n.wait--; n.wait > 0 || n.broken || len(n.free) == 0 || !n.client.Ready() {
		return
	}
	op, ok := p.next(n)
	if !ok {
		return
	}
	entry := history.Op{Call: p.now(), Key: uint32(op.Key), Kind: n.read, Node: n.node}
	if op.Kind == loadgen.Write {
		p.h.Last++
		op.Number = p.h.Last
		entry.Kind, entry.Value = history.Write, op.Number
		n.writes++
	}
	p.sentTo[n.node] = true
	// Submit may complete the request, so the slot is taken first.
	id := n.free[len(n.free)-1]
	n.free, n.slots[id] = n.free[:len(n.free)-1], entry
	n.wait = probeSlots - len(n.free)
	if !n.client.Submit(id, op) {
		p.completed(n, id, loadgen.Completion{Outcome: loadgen.Failed})
	}
	n.client.Flush()
}

func (p *Probe) next(n *probed) (op loadgen.Operation, ok bool) {
	if n.node == 0 {
		return p.nextMarker(n)
	}
	keys := uint64(p.h.Probe.Keys)
	key := p.rng.Uint64N(min(keys, slidingKeys))
	if keys > slidingKeys {
		key = (p.offset + uint64(p.now()/1e9) + key) % keys
	}
	if p.active > 0 && p.Reserved != nil && p.Reserved(loadgen.GroupOf(uint64(p.h.Keys)+key, int(keys))) {
		group := key % p.active
		key = (group + keys - uint64(p.h.Keys)%keys) % keys // there is one key per group
	}
	op = loadgen.Operation{Kind: loadgen.Read, Key: uint64(p.h.Keys) + key}
	if p.rng.IntN(2) == 0 && n.writes < probeWrites && p.now() >= n.writeAt {
		op.Kind = loadgen.Write
	}
	return op, true
}

func (p *Probe) completed(n *probed, id uint32, how loadgen.Completion) {
	op, counts := n.slots[id], &p.h.Probe
	if n.node == 0 {
		counts = new(history.Probe) // markers say nothing about single nodes
	}
	op.Return = p.now()
	n.free = append(n.free, id)
	n.wait = min(n.wait, probeSlots-len(n.free))
	if op.Kind != history.Write {
		if how.Outcome == loadgen.OK {
			op.Value, n.lastRead = how.Value, uint64(op.Key)
			p.h.Ops = append(p.h.Ops, op)
			counts.Reads++
		}
		return
	}
	n.writes--
	switch how.Outcome {
	case loadgen.Failed:
		n.writeAt = max(n.writeAt, op.Return+afterRefused.Nanoseconds())
		return
	case loadgen.OK:
		p.h.Acked.Add(op.Value)
		p.h.Probe.Acked++
		p.marked = p.marked || n.node == 0
	default:
		p.h.Unknown.Add(op.Value)
		n.writeAt, op.Return = op.Return+afterUnknown.Nanoseconds(), history.Never
	}
	p.h.Ops = append(p.h.Ops, op)
	counts.Writes++
}

// Close stops probing. Writes that are still outstanding have an unknown outcome.
func (p *Probe) Close() {
	if p == nil {
		return
	}
	p.stop()
	p.done.Wait()
	for _, n := range p.nodes {
		_ = n.client.Close()
	}
	p.nodes = nil
}

// Finish closes the probe and adds its operations to the run's history, if there is one.
func (p *Probe) Finish(h *history.History) {
	p.Close()
	if p == nil || h == nil {
		return
	}
	h.Probe, h.Last = p.h.Probe, max(h.Last, p.h.Last)
	h.Ops = append(h.Ops, p.h.Ops...)
	h.Acked.Merge(&p.h.Acked)
	h.Unknown.Merge(&p.h.Unknown)
}

// Qualify states in a passed result what the closed probe has not covered of these nodes.
func (p *Probe) Qualify(result *record.Proof, nodes []int) {
	if p == nil {
		return
	}
	missed := slices.DeleteFunc(slices.Clone(nodes), func(node int) bool { return p.sentTo[uint8(node)] })
	if p.PerNode() && len(missed) > 0 && result.History.Result == record.Passed {
		result.History.Text += fmt.Sprintf("; the probe never reached nodes %v", missed)
	}
	if p.h.Probe.Markers > 0 && !p.marked && result.Writes.Result == record.Passed {
		result.Writes = notChecked("none of the keys that nothing overwrites could be written, so the load may have hidden a loss")
		proof.Conclude(result)
	}
}
