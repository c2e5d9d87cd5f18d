package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"raftrig/internal/fault"
	"raftrig/internal/fault/inject"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/parallel"
)

// Faults makes faults on the fleet's nodes. Each is held by a process on the node's
// host, which undoes it when it is told to, and when this process is gone. It also starts
// further clients, by the command of the first one.
func (f *Fleet) Faults(client ...string) fault.Hosts {
	return maker{f, false, client, new(exits), new(sync.Map)}
}

type maker struct {
	*Fleet
	// bound says that the nodes share this host's loopback network, and each sends
	// from its own address.
	bound bool
	// client is the command of ClientRun.
	client []string
	exits  *exits
	down   *sync.Map // each node's downtime
}

// oneNetwork says that nothing tells the nodes' packets apart.
func (m maker) oneNetwork() bool { return m.ssh == nil && m.here.Namespaces == "" && !m.bound }

const noNetwork = "a network of its own for each node: run it by fleet alone, or raftrig env TOPOLOGY=netns first"

// hosts are the fleet's by their numbers, and behind them those of further clients.
func (m maker) hosts() []inventory.Node {
	return slices.Concat([]inventory.Node{m.Client()}, m.inv.Nodes, m.inv.Clients[1:])
}

// clients adds the further clients to hosts that have the first one.
func (m maker) clients(ids []int) []int {
	ids = slices.Clone(ids)
	for i := range m.inv.Clients[1:] {
		if slices.Contains(ids, 0) {
			ids = append(ids, len(m.inv.Nodes)+1+i)
		}
	}
	return ids
}

// Lacks says what the fault requires. If that is a private fleet which this host cannot give, it
// says how to get one.
func (m maker) Lacks(ctx context.Context, kind fault.Kind) string {
	lacks := m.lacksOnHosts(ctx, kind)
	further, private := inPrivateFleet[kind]
	if lacks != "" && private && m.oneNetwork() && capability.PrivateFleet() != "" {
		return "a private fleet, but " + capability.PrivateFleet(further...)
	}
	return lacks
}

// inPrivateFleet are the faults that a private fleet makes possible, with their further needs.
var inPrivateFleet = map[fault.Kind][]capability.Need{
	fault.Cut: {capability.NFT}, fault.Lose: {capability.NFT}, fault.Delay: {capability.NFT, capability.TUN},
	fault.FillDisk: nil, fault.Corrupt: nil, fault.PowerOff: {capability.FUSE},
}

// lacksOnHosts asks all hosts that would have a part in the fault.
func (m maker) lacksOnHosts(ctx context.Context, kind fault.Kind) string {
	if m.remoteDataLoss(kind) {
		return inject.PrivateFleet
	}
	inv, launch, err := m.inv.Reload()
	if err != nil {
		return err.Error()
	}
	if kind.ChangesMembers() && launch.Argv == nil {
		return "a cluster that this version of raftrig has started: run " + inv.Product.Command("restart")
	}
	if kind == fault.Return && launch.Data == "" {
		return "DURABLE=written or synced"
	}
	hosts := inv.MemberNodes()
	if kind.Adds() { // a spare's host has to respond, and its agent then starts without delay
		hosts = m.inv.Nodes[m.inv.Size():]
	}
	if kind.OnNetwork() {
		if m.oneNetwork() {
			return noNetwork
		}
		hosts = m.hosts()
	}
	ctx, cancel := context.WithTimeout(ctx, inject.UndoWait)
	defer cancel()
	all, err := each(hosts, func(n inventory.Node) (wire.Reply, error) {
		if m.ssh != nil {
			m.ssh.Prepare(n, false)
			m.ssh.Prepare(n, inject.NeedsRoot(kind))
		}
		return m.do(ctx, n, inject.Part{Fault: fault.Fault{Kind: kind}}.In(wire.Request{Verb: "lacks"}))
	})
	if err != nil {
		return err.Error()
	}
	for _, r := range all {
		if r.Lacks != "" {
			return r.Lacks
		}
	}
	return ""
}

// parts of the hosts, by their places in hosts.
func (m maker) parts(x fault.Fault) (map[int][]inject.Part, error) {
	hosts := m.hosts()
	there := func(id int) bool { return id >= 0 && id <= len(m.inv.Nodes) }
	if all := slices.Concat(x.Nodes, x.Others); len(x.Nodes) == 0 || !there(slices.Min(all)) || !there(slices.Max(all)) {
		return nil, errors.New("a fault of nodes that the cluster does not have")
	}
	others := m.clients(x.Others)
	for id := range hosts {
		if len(x.Others) == 0 {
			others = append(others, id)
		}
	}
	if x.Kind != fault.Cut && x.Kind != fault.Delay && x.Kind != fault.SlowDisk && (x.Share < 0 || x.Share > 1) {
		return nil, errors.New("a share is 0 to 1")
	}
	if x.Kind.OnNetwork() && m.oneNetwork() {
		return nil, errors.New("the nodes lack " + noNetwork)
	}
	if m.remoteDataLoss(x.Kind) {
		return nil, errors.New("the nodes lack " + inject.PrivateFleet)
	}
	parts := make(map[int][]inject.Part)
	if !x.Kind.OnNetwork() {
		for _, id := range x.Nodes {
			if id == 0 {
				return nil, errors.New("the client's host has no node: only its network can have a fault")
			}
			parts[id] = []inject.Part{{Fault: x}}
			if inject.NeedsRoot(x.Kind) { // which must not start a node
				parts[id] = []inject.Part{{}, {Fault: x}}
			}
		}
		return parts, nil
	}
	from := make(map[int][]string)
	hit := func(into, sender int) {
		if addr := hosts[sender].Private; into != sender && !slices.Contains(from[into], addr) {
			from[into] = append(from[into], addr)
		}
	}
	for _, id := range m.clients(x.Nodes) {
		if id > 0 && there(id) {
			parts[id] = []inject.Part{{}}
		}
		for _, other := range others {
			if x.Way != fault.Out {
				hit(id, other)
			}
			if x.Way != fault.In {
				hit(other, id)
			}
		}
	}
	for id, addrs := range from {
		parts[id] = append(parts[id], inject.Part{Fault: x, From: addrs})
	}
	return parts, nil
}

// Begin is that of fault.Maker.
func (m maker) Begin(ctx context.Context, x fault.Fault) (func(context.Context) error, error) {
	parts, err := m.parts(x)
	if err != nil {
		return nil, err
	}
	if x.Kind == fault.Return {
		return m.bringBack(ctx, x.Nodes[0])
	}
	// Each part is held by itself, and all at once.
	type held struct {
		host inventory.Node
		part inject.Part
		undo func() (uint64, error)
	}
	var all []*held
	for i, n := range m.hosts() {
		for _, p := range parts[i] {
			all = append(all, &held{host: n, part: p})
		}
	}
	hold := m.hold
	if x.Kind.Kills() {
		hold = m.holdDown
	}
	errs := parallel.Map(all, func(h *held) (err error) {
		h.undo, err = hold(ctx, h.host, h.part)
		return onNode(h.host.ID, err)
	})
	all = slices.DeleteFunc(all, func(h *held) bool { return h.undo == nil })
	undo := func(context.Context) error {
		met, errs := parallel.Try(all, func(h *held) (uint64, error) {
			count, err := h.undo()
			return count, onNode(h.host.ID, err)
		})
		err := errors.Join(errs...)
		if err == nil && inject.Counts(x.Kind) && cmp.Or(met...) == 0 {
			return fault.ErrUnmet
		}
		return err
	}
	if err := errors.Join(errs...); err != nil {
		if e := undo(ctx); e != nil && !errors.Is(e, fault.ErrUnmet) {
			err = errors.Join(err, e)
		}
		return nil, err
	}
	return undo, nil
}

// hold has a host do its part until undo, which returns how many packets met it.
func (m maker) hold(ctx context.Context, n inventory.Node, p inject.Part) (undo func() (uint64, error), err error) {
	held, cancel := context.WithCancel(context.WithoutCancel(ctx))
	there, over := make(chan struct{}), make(chan struct{})
	said := sync.OnceFunc(func() { close(there) })
	var r wire.Reply
	var end error
	exits := m.exits.from(n.ID)
	go func() {
		defer close(over)
		r, end = m.do(held, n, p.In(wire.Request{Verb: "hold", Grace: inject.UndoWait, DieWithParent: m.bound,
			Stdout: output.WriterFunc(func(b []byte) (int, error) { said(); return exits.Write(b) })}))
	}()
	undo = func() (uint64, error) {
		cancel()
		<-over
		return r.Met, end
	}
	select {
	case <-there:
		return undo, nil
	case <-over:
		cancel()
		return nil, cmp.Or(end, errors.New("the fault ended at once"))
	case <-ctx.Done():
		_, err := undo()
		return nil, cmp.Or(err, ctx.Err())
	}
}
