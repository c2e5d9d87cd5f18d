package hashiraft

import (
	"context"
	"fmt"
	"io"
	"net"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// The kinds of request, as the library's transport numbers them.
const (
	kindAppend = iota
	kindVote
	kindSnapshot
	kindTimeoutNow
	kindPreVote
)

// The library adds small numbers to terms and indexes; none may wrap.
const maxCounter = 1 << 62

// network is a node's transport: its own, or its part of a [mux].
type network interface {
	raft.Transport
	raft.WithClose
	// start takes requests for r, which has been made with this transport.
	start(r *raft.Raft)
	// stop ends the waits for peers that would delay the library's shutdown.
	stop()
}

// port is where either transport meets an instance of the library. It checks the requests of
// peers, and has them answered.
type port struct {
	limit     *serve.LogLimit
	raft      *raft.Raft
	heartbeat func(raft.RPC)
	requests  chan raft.RPC
	closed    chan struct{}
	stopping  context.Context
	cancel    func()
}

func newPort(limit *serve.LogLimit) port {
	p := port{limit: limit, requests: make(chan raft.RPC), closed: make(chan struct{})}
	p.stopping, p.cancel = context.WithCancel(context.Background())
	return p
}

// stop implements network.
func (p *port) stop() { p.cancel() }

// pipeline of a peer.
type pipeline struct {
	raft.AppendPipeline
	done  func() bool
	peer  int
	limit *serve.LogLimit
}

// adopt makes stop end a pipeline. A leader that steps down takes no answers any more, and may
// then wait for good until a full pipeline takes one request more; the library's shutdown waits for it.
func (p *port) adopt(to raft.ServerID, a raft.AppendPipeline) pipeline {
	return pipeline{a, context.AfterFunc(p.stopping, func() { a.Close() }), nodeNumber(to), p.limit}
}

// Close implements raft.AppendPipeline.
func (p pipeline) Close() error {
	p.done()
	return p.AppendPipeline.Close()
}

// decode reads and checks a request.
func (p *port) decode(kind byte, dec *codec.Decoder) (command any, err error) {
	switch kind {
	case kindAppend:
		command = new(raft.AppendEntriesRequest)
	case kindVote:
		command = new(raft.RequestVoteRequest)
	case kindSnapshot:
		command = new(raft.InstallSnapshotRequest)
	case kindTimeoutNow:
		command = new(raft.TimeoutNowRequest)
	case kindPreVote:
		command = newPreVote()
	}
	if command == nil {
		return nil, fmt.Errorf("a request of kind %d: not a node", kind)
	}
	if err := dec.Decode(command); err != nil {
		return nil, err
	}
	if err := p.check(command); err != nil {
		return nil, fmt.Errorf("%T: %w", command, err)
	}
	return command, nil
}

// answer has the library answer a request. r has the data that follows a snapshot's request.
func (p *port) answer(command any, r io.Reader) (none raft.RPCResponse, err error) {
	done := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, RespChan: done}
	if s, ok := command.(*raft.InstallSnapshotRequest); ok {
		rpc.Reader = io.LimitReader(r, s.Size)
	}
	if isHeartbeat(command) {
		p.heartbeat(rpc) // past the library's queue
	} else {
		select {
		case p.requests <- rpc:
		case <-p.closed:
			return none, net.ErrClosed
		}
	}
	select {
	case answer := <-done:
		return answer, nil
	case <-p.closed:
		return none, net.ErrClosed
	}
}

func isHeartbeat(command any) bool {
	a, ok := command.(*raft.AppendEntriesRequest)
	return ok && len(a.Entries) == 0 && a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && a.LeaderCommitIndex == 0
}

// check says what no node sends.
func (p *port) check(command any) error {
	term := uint64(0)
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		term = c.Term
		for i, e := range c.Entries {
			due := c.PrevLogEntry + 1 + uint64(i)
			switch {
			case e == nil || e.Index != due || due > maxCounter:
				return fmt.Errorf("expected entry %d", due)
			case e.Type == raft.LogConfiguration:
				if err := checkConfiguration(e.Data); err != nil {
					return err
				}
			case e.Type != raft.LogCommand && e.Type != raft.LogNoop && e.Type != raft.LogBarrier:
				return fmt.Errorf("an entry of type %v", e.Type)
			}
		}
	case *raft.InstallSnapshotRequest:
		term = c.Term
		switch {
		case c.SnapshotVersion != 1:
			return fmt.Errorf("of version %d", c.SnapshotVersion)
		case c.LastLogIndex < p.raft.AppliedIndex() || c.LastLogIndex > maxCounter:
			return fmt.Errorf("of entry %d where %d have been applied", c.LastLogIndex, p.raft.AppliedIndex())
		case c.Size < 0 || c.Size > kv.MaxSnapshot:
			return fmt.Errorf("of %d bytes: at most %d are allowed", c.Size, int64(kv.MaxSnapshot))
		}
		if err := checkConfiguration(c.Configuration); err != nil {
			return err
		}
	case *raft.RequestVoteRequest:
		term = c.Term
	default:
		term = preVoteTerm(c)
	}
	if term > maxCounter {
		return fmt.Errorf("of term %d", term)
	}
	return nil
}
