package hashiraft

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// groupPipeline is a group's window of appends on a shared link. It has no goroutine.
type groupPipeline struct {
	group     uint32
	send      func(*call)
	window    chan struct{} // a token per append without a reply
	responses chan raft.AppendFuture
	closed    chan struct{}
	closing   sync.Once
}

// leastResponses is how far the library's reader may lag with a small window.
const leastResponses = 16

func newGroupPipeline(group uint32, inFlight int, send func(*call)) *groupPipeline {
	return &groupPipeline{group: group, send: send, window: make(chan struct{}, inFlight),
		responses: make(chan raft.AppendFuture, max(inFlight, leastResponses)), closed: make(chan struct{})}
}

// AppendEntries implements raft.AppendPipeline.
func (p *groupPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	select {
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	default:
	}
	select {
	case p.window <- struct{}{}:
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
	f := &appendFuture{start: time.Now(), req: req, resp: resp}
	f.ended.Add(1)
	p.send(&call{envelope: envelope{group: p.group, kind: kindAppend}, request: req, response: resp, done: func(err error) { p.end(f, err) }})
	return f, nil
}

// end runs on the link's goroutine, which must not wait for a group. If the library does not take
// its responses, the pipeline closes, and the library goes on from the last one that it has taken.
func (p *groupPipeline) end(f *appendFuture, err error) {
	if f.err = err; err != nil {
		f.resp.Success = false // the library does not call Error
	}
	f.ended.Done()
	select {
	case p.responses <- f:
	default:
		p.Close()
	}
	<-p.window
}

// Consumer implements raft.AppendPipeline.
func (p *groupPipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// Close implements raft.AppendPipeline.
func (p *groupPipeline) Close() error {
	p.closing.Do(func() { close(p.closed) })
	return nil
}

// appendFuture implements raft.AppendFuture.
type appendFuture struct {
	start time.Time
	req   *raft.AppendEntriesRequest
	resp  *raft.AppendEntriesResponse
	ended sync.WaitGroup
	err   error
}

func (f *appendFuture) Error() error {
	f.ended.Wait()
	return f.err
}

func (f *appendFuture) Start() time.Time                      { return f.start }
func (f *appendFuture) Request() *raft.AppendEntriesRequest   { return f.req }
func (f *appendFuture) Response() *raft.AppendEntriesResponse { return f.resp }
