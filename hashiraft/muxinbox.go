package hashiraft

import (
	"errors"
	"sync"

	"github.com/hashicorp/raft"

	"raftrig/gateway/serve"
)

// An inbox refuses further requests once it holds so many bytes.
const maxInboxBytes = 64 << 20

var errInboxFull = errors.New("too many requests wait for this group")

// inbox holds the requests that wait for a group, and has them answered in order. It has a goroutine
// only while there are any. A full inbox answers with an error, after which the leader retries.
type inbox struct {
	port   *port
	room   int  // in requests
	merges bool // see transport.merge

	mu      sync.Mutex
	waiting serve.Ring[received]
	bytes   int
	working bool
}

// put does not block.
func (in *inbox) put(r received) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if int(in.waiting.Tail-in.waiting.Head) >= in.room || in.bytes >= maxInboxBytes {
		r.reply(raft.RPCResponse{}, errInboxFull)
		return
	}
	in.waiting.Push(r)
	in.bytes += r.bytes
	if !in.working {
		in.working = true
		go in.work()
	}
}

func (in *inbox) work() {
	for requests := in.take(nil); len(requests) > 0; requests = in.take(requests[:0]) {
		answer, err := in.port.answer(requests[0].command, nil)
		for _, r := range requests {
			r.reply(answer, err)
		}
	}
}

// take appends the next request, and those that it has merged into that one. If there is none, the
// caller must end.
func (in *inbox) take(requests []received) []received {
	in.mu.Lock()
	defer in.mu.Unlock()
	for bytes := 0; !in.waiting.Empty() && bytes < receiveBytes; {
		next := in.waiting.At(in.waiting.Head)
		if len(requests) > 0 && !(in.merges && mergeInto(requests[0].command, next.command)) {
			break
		}
		bytes, in.bytes = bytes+next.bytes, in.bytes-next.bytes
		requests = append(requests, in.waiting.Pop())
	}
	in.working = len(requests) > 0
	return requests
}

// mergeInto adds next to command if both are appends that one leader could have sent as one.
func mergeInto(command, next any) bool {
	req, ok := command.(*raft.AppendEntriesRequest)
	more, also := next.(*raft.AppendEntriesRequest)
	if !ok || !also || isHeartbeat(req) || !continues(req, more) {
		return false
	}
	extend(req, more)
	return true
}
