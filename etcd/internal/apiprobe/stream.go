package apiprobe

import (
	"context"
	"maps"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"raftrig/etcd/internal/guarantees"
)

// stream is a gRPC stream of watches. All of them must be opened before progress is requested,
// because a notification does not say which watches it covers. Any failure ends ctx.
type stream struct {
	*node
	ctx     context.Context
	cancel  context.CancelFunc
	rpc     pb.Watch_WatchClient
	watches []*guarantees.Watch // in the order of their requests
	// delivered is called after each response with events.
	delivered func()
}

func (n *node) open(ctx context.Context) *stream {
	s := &stream{node: n, delivered: func() {}}
	s.ctx, s.cancel = context.WithCancel(ctx)
	var err error
	if s.rpc, err = pb.NewWatchClient(n.conn).Watch(s.ctx); err != nil {
		s.cancel()
	}
	return s
}

func (s *stream) send(r *pb.WatchRequest) {
	if s.ctx.Err() == nil && s.rpc.Send(r) != nil {
		s.cancel()
	}
}

func (s *stream) watch(start int64) *guarantees.Watch {
	w := s.Checker.Watch(s.id, s.Prefix, start)
	s.watches = append(s.watches, w)
	s.send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
		Key: []byte(s.Prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(s.Prefix)), StartRevision: start, PrevKv: true, ProgressNotify: true,
	}}})
	return w
}

func (s *stream) requestProgress() {
	s.send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: new(pb.WatchProgressRequest)}})
}

// receive reports responses until the stream ends or all watches are cancelled or have failed, and then closes it.
func (s *stream) receive() (cancelled bool) {
	defer func() {
		s.cancel()
		for _, w := range s.watches {
			w.Close()
		}
	}()
	pending, active := s.watches, map[int64]*guarantees.Watch{}
	for len(pending)+len(active) > 0 {
		if s.ctx.Err() != nil {
			return false
		}
		r, err := s.rpc.Recv()
		if err != nil {
			return false
		}
		if r.Created && len(pending) > 0 {
			active[r.WatchId], pending = pending[0], pending[1:]
		}
		switch w := active[r.WatchId]; {
		case r.Canceled:
			if delete(active, r.WatchId); w != nil && r.CompactRevision > 0 {
				w.Compacted(r.CompactRevision)
				s.Compacted(r.CompactRevision)
			}
		case r.Created:
		case len(r.Events) == 0:
			for id, w := range active {
				if r.WatchId == id || r.WatchId == clientv3.InvalidWatchID {
					w.Progress(r.Header.GetRevision())
				}
			}
		case w != nil:
			s.deliver(w, r.Events)
		}
		maps.DeleteFunc(active, func(_ int64, w *guarantees.Watch) bool { return w.Failed() })
	}
	return true
}

func (s *stream) deliver(w *guarantees.Watch, received []*mvccpb.Event) {
	events := make([]guarantees.Event, len(received))
	for i, e := range received {
		x := change(e.Kv)
		if e.Type == mvccpb.Event_DELETE {
			x = guarantees.Change{Key: x.Key, Revision: x.Revision, Deleted: true}
			if id, ok := s.leaseOf(x.Key); ok {
				s.Checker.Revoked(s.id, id, x.Revision)
			}
		}
		events[i] = guarantees.Event{Change: x, Prev: change(e.PrevKv)}
	}
	w.Events(events)
	s.delivered()
}
