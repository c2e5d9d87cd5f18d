package hashiraft

import (
	"context"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// groupTransport is one group's part of a mux. It implements network, and withPreVote adds pre-vote.
// It finds peers by their ids, because the members never change.
type groupTransport struct {
	port
	mux   *mux
	group uint32
	inbox inbox
	term  func() uint64
}

// start implements network.
func (t *groupTransport) start(r *raft.Raft) { t.raft, t.term = r, termReader(r) }

// Close implements raft.WithClose.
func (t *groupTransport) Close() error {
	t.stop()
	close(t.closed)
	return nil
}

// answersAtOnce reports whether a request is a heartbeat that the library answers from memory. With
// any other heartbeat, it may write the term to its disk.
func (t *groupTransport) answersAtOnce(command any) bool {
	return isHeartbeat(command) && command.(*raft.AppendEntriesRequest).Term <= t.term() && t.raft.State() == raft.Follower
}

// Consumer implements raft.Transport.
func (t *groupTransport) Consumer() <-chan raft.RPC { return t.requests }

// SetHeartbeatHandler implements raft.Transport.
func (t *groupTransport) SetHeartbeatHandler(f func(raft.RPC)) { t.heartbeat = f }

// LocalAddr implements raft.Transport.
func (t *groupTransport) LocalAddr() raft.ServerAddress {
	return raft.ServerAddress(t.mux.peers.Addr().String())
}

// EncodePeer implements raft.Transport.
func (*groupTransport) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte {
	return []byte(addr)
}

// DecodePeer implements raft.Transport.
func (*groupTransport) DecodePeer(addr []byte) raft.ServerAddress { return raft.ServerAddress(addr) }

func (t *groupTransport) route(id raft.ServerID) (*route, error) {
	if r := t.mux.routes[nodeNumber(id)]; r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("there is no other node %q", id)
}

// roundTrip sends a request and waits for its response.
func roundTrip[Response any](t *groupTransport, id raft.ServerID, kind byte, req any, resp *Response) error {
	route, err := t.route(id)
	if err != nil {
		return err
	}
	link := route.control
	if kind == kindAppend && !isHeartbeat(req) {
		link = route.appends
	}
	// The reply may arrive when the caller has resp again.
	response, ended := new(Response), make(chan error, 1)
	link.send(&call{envelope: envelope{group: t.group, kind: kind}, request: req, response: response, done: func(err error) { ended <- err }})
	select {
	case err := <-ended:
		*resp = *response
		return err
	case <-t.stopping.Done():
		return raft.ErrTransportShutdown
	}
}

// AppendEntries implements raft.Transport.
func (t *groupTransport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := roundTrip(t, id, kindAppend, req, resp)
	if err == nil && resp.Success {
		t.limit.Replicated(nodeNumber(id), req.PrevLogEntry)
	}
	return err
}

// RequestVote implements raft.Transport.
func (t *groupTransport) RequestVote(id raft.ServerID, _ raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return roundTrip(t, id, kindVote, req, resp)
}

// TimeoutNow implements raft.Transport.
func (t *groupTransport) TimeoutNow(id raft.ServerID, _ raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return roundTrip(t, id, kindTimeoutNow, req, resp)
}

// AppendEntriesPipeline implements raft.Transport.
func (t *groupTransport) AppendEntriesPipeline(id raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.mux.inFlight == 1 {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	route, err := t.route(id)
	if err != nil {
		return nil, err
	}
	return t.adopt(id, newGroupPipeline(t.group, t.mux.inFlight, route.appends.send)), nil
}

// InstallSnapshot implements raft.Transport.
func (t *groupTransport) InstallSnapshot(id raft.ServerID, _ raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	route, err := t.route(id)
	if err != nil {
		return err
	}
	return t.holdFor(id, req, resp, func() error {
		select {
		case route.snapshots <- struct{}{}:
			defer func() { <-route.snapshots }()
			return t.sendSnapshot(nodeNumber(id), req, resp, data)
		case <-t.stopping.Done():
			return raft.ErrTransportShutdown
		}
	})
}

// sendSnapshot opens a connection, on which the data follows the request.
func (t *groupTransport) sendSnapshot(peer int, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	conn, err := t.mux.dial(t.stopping, peer)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(t.stopping, func() { conn.Close() })()
	w := newFrameWriter(conn)
	if err := w.write(envelope{group: t.group, kind: kindSnapshot}, req); err != nil {
		return err
	}
	if err := w.flush(); err != nil {
		return err
	}
	conn.SetDeadline(snapshotDeadline(req))
	if _, err := io.Copy(conn, data); err != nil {
		return err
	}
	r := newFrameReader(conn)
	e, err := r.next()
	if err != nil {
		return err
	}
	return r.reply(e, resp)
}
