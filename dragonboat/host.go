package dragonboat

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/vfs"

	"raftrig/gateway/serve"
	"raftrig/record"
)

// process is the library's NodeHost, with what a node's Raft groups share.
type process struct {
	shared    serve.Options
	settings  settings
	dir       nodeDir
	transport *transport
	loopback  loopback
	host      *dragonboat.NodeHost
	committed atomic.Uint64
	nodes     []*node // by group
}

func (p *process) grouped() bool { return len(p.nodes) > 1 }

// node returns the replica of one of the library's shards.
func (p *process) node(shard uint64) *node { return p.nodes[shard-firstShard] }

// startHost runs a replica of each group. A founder without state bootstraps the first
// configuration, which is the same on all of them. A spare waits for the leader.
func startHost(o serve.Options, groups []serve.Options, s settings) (_ *process, err error) {
	// The address is this node's alone from here on, and with it the directory
	// in memory that is named after it.
	peers, err := o.ListenRaft()
	if err != nil {
		return nil, err
	}
	p := &process{shared: o, settings: s, transport: newTransport(peers, groups)}
	for _, group := range groups {
		p.nodes = append(p.nodes, newNode(p, group))
	}
	if o.IsStock() {
		p.transport.Close() // the library's transport listens on the same address
	}
	defer func() {
		if err != nil {
			if p.host != nil {
				p.host.Close()
			}
			p.transport.Close()
			err = errors.Join(err, p.dir.close())
			logs.leave(p)
		}
	}()
	if p.dir, err = openDir(o, s.shm); err != nil {
		return nil, err
	}
	logs.join(p)
	defer func() {
		// Some of what the library does not expect to find is met with a panic.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", p.dir.Path, err)
		}
	}()
	if p.host, err = dragonboat.NewNodeHost(p.hostConfig()); err != nil {
		return nil, err
	}
	p.transport.starting.Store(p.grouped())
	p.transport.host.Store(p.host)
	if err := p.startReplicas(); err != nil {
		return nil, err
	}
	for _, n := range p.nodes {
		n.run()
	}
	return p, nil
}

// startReplicas starts the groups one after another, as the library's lock would make it anyway.
// The election timers of new groups run from the start of the last one.
func (p *process) startReplicas() error {
	lastReset := time.Now()
	for i, n := range p.nodes {
		if err := n.startReplica(); err != nil {
			return err
		}
		if i > 0 && (i == len(p.nodes)-1 || time.Since(lastReset) > p.shared.ElectionTimeout/2) {
			if err := p.resetNewTimers(p.nodes[:i]); err != nil {
				return err
			}
			lastReset = time.Now()
		}
	}
	p.transport.starting.Store(false)
	return nil
}

// hostConfig returns the NodeHost's configuration for the node's profile.
func (p *process) hostConfig() config.NodeHostConfig {
	o := p.shared
	c := config.NodeHostConfig{
		DeploymentID:        deployment(o),
		NodeHostDir:         p.dir.library(),
		RTTMillisecond:      uint64(p.tick().Milliseconds()),
		RaftAddress:         p.transport.members[uint64(o.ID)],
		RaftEventListener:   leaderListener{p},
		SystemEventListener: systemListener{p: p, open: make(map[receiver]int), failed: make(map[receiver]bool)},
	}
	if o.IsStock() {
		return c
	}
	files := vfs.Default
	if o.Durable != record.Synced {
		// The wrapper also keeps tan from preallocating each 64 MiB log file. With DATA_DIR on a
		// tmpfs that allocates every page at once, and all nodes stall at the same log index.
		files = unsynced{files}
	}
	c.MaxSendQueueSize, c.MaxReceiveQueueSize = sendQueueBytes, sendQueueBytes
	c.Expert = config.ExpertConfig{
		FS:               files,
		LogDBFactory:     p.logStore(),
		TransportFactory: p.transport,
		// Buffers of 4 MiB instead of 128: tan and pebble make sixteen.
		LogDB: config.GetTinyMemLogDBConfig(),
	}
	return c
}

// logStore is nil for the library's default, pebble. That saves the entries of many groups with one
// sync, whereas tan has a log for each.
func (p *process) logStore() config.LogDBFactory {
	switch {
	case p.grouped() && p.dir.inMemory:
		return memoryLogs(make([]memoryLog, len(p.nodes)))
	case p.grouped() && p.shared.Durable == record.Synced:
		return nil
	case p.grouped():
		return unsyncedPebble{}
	case p.dir.inMemory:
		return logFactory{memoryFactory{}, p.shared.Stamps, &p.committed}
	}
	return logFactory{tan.Factory, p.shared.Stamps, &p.committed}
}

// tick is the period of the library's clock. Each tick steps every group, so several groups get
// one per heartbeat, as in the library's examples.
func (p *process) tick() time.Duration {
	if p.grouped() {
		return min(max(p.settings.heartbeat.Truncate(time.Millisecond), finestTick), coarsestTick)
	}
	return finestTick
}

func (p *process) ticks(d time.Duration) uint64 { return uint64((d + p.tick() - 1) / p.tick()) }

// close follows the stop of every node.
func (p *process) close() error {
	p.host.Close() // ends the proposals that are left
	for _, n := range p.nodes {
		n.queue.close()
		<-n.queue.ended
	}
	err := p.dir.close()
	logs.leave(p)
	return err
}

// deployment is a number that the nodes of this cluster share and those with
// other founders do not.
func deployment(o serve.Options) uint64 {
	h := fnv.New64a()
	_, _ = io.WriteString(h, o.ClusterName()+",")
	return h.Sum64() | 1<<63 // neither 0 nor 1, which mean "none"
}
