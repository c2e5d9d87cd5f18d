package hashiraft

import (
	"bufio"
	"bytes"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// merge adds to req the append requests that continue it and have arrived completely,
// and returns their number. All of them get the response to the merged request.
//
// The library syncs once per request, so a follower is no faster than its leader, and a deep
// pipeline fills with requests that wait for its disk. Merged, they share a sync, and one
// window suits every round trip. What is left in r is read, and refused, as usual.
func (t *transport) merge(req *raft.AppendEntriesRequest, r *bufio.Reader, dec *codec.Decoder) (merged int) {
	for {
		arrived, _ := r.Peek(r.Buffered())
		if len(arrived) < 2 || arrived[0] != kindAppend {
			return merged
		}
		var next raft.AppendEntriesRequest
		dec.ResetBytes(arrived[1:])
		if dec.Decode(&next) != nil || t.check(&next) != nil || !continues(req, &next) {
			return merged
		}
		r.Discard(1 + dec.NumBytesRead())
		extend(req, &next)
		merged++
	}
}

// extend adds a request that continues req.
func extend(req, next *raft.AppendEntriesRequest) {
	req.Entries, req.LeaderCommitIndex = append(req.Entries, next.Entries...), next.LeaderCommitIndex
}

// continues reports whether one leader could have sent both requests as one.
func continues(req, next *raft.AppendEntriesRequest) bool {
	index, term := req.PrevLogEntry, req.PrevLogTerm
	if n := len(req.Entries); n > 0 {
		index, term = req.Entries[n-1].Index, req.Entries[n-1].Term
	}
	return next.Term == req.Term && bytes.Equal(next.ID, req.ID) && next.ProtocolVersion == req.ProtocolVersion &&
		next.PrevLogEntry == index && next.PrevLogTerm == term && next.LeaderCommitIndex >= req.LeaderCommitIndex
}
