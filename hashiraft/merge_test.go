package hashiraft

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// following continues appendEntries with entry 8.
func following(t *testing.T, set func(*raft.AppendEntriesRequest)) []byte {
	r := &raft.AppendEntriesRequest{RPCHeader: header, Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 8,
		Entries: []*raft.Log{{Index: 8, Term: 2, Type: raft.LogBarrier, Data: []byte("data")}}}
	if set != nil {
		set(r)
	}
	return request(t, kindAppend, r)
}

func TestMergeTakesOnlyWhatContinues(t *testing.T) {
	next := following(t, nil)
	after := func(set func(*raft.AppendEntriesRequest)) []byte {
		return following(t, func(r *raft.AppendEntriesRequest) {
			r.PrevLogEntry, r.Entries[0].Index = 8, 9
			set(r)
		})
	}
	for name, rest := range map[string][]byte{
		"nothing":        nil,
		"incomplete":     after(func(*raft.AppendEntriesRequest) {})[:len(next)-1],
		"repeated":       next,
		"another term":   after(func(r *raft.AppendEntriesRequest) { r.Term = 3 }),
		"another log":    after(func(r *raft.AppendEntriesRequest) { r.PrevLogTerm = 1 }),
		"another leader": after(func(r *raft.AppendEntriesRequest) { r.ID = []byte("3") }),
		"invalid":        after(func(r *raft.AppendEntriesRequest) { r.Entries[0] = nil }),
		"a vote":         request(t, 1, &raft.RequestVoteRequest{}),
	} {
		r := bufio.NewReader(bytes.NewReader(slices.Concat(next, rest)))
		arrived, _ := r.Peek(len(next))
		req := appendEntries(nil)
		merged := new(transport).merge(req, r, codec.NewDecoderBytes(nil, &codec.MsgpackHandle{}))
		clear(arrived) // the buffer is reused
		left, _ := io.ReadAll(r)
		if merged != 1 || len(req.Entries) != 3 || string(req.Entries[2].Data) != "data" || req.LeaderCommitIndex != 8 || !bytes.Equal(left, rest) {
			t.Errorf("%s: merged %d into %+v, and left %d of %d bytes", name, merged, req, len(left), len(rest))
		}
	}
}

func TestEachMergedRequestIsAnswered(t *testing.T) {
	n := quietNode(t)
	defer func() { n.raft.Shutdown().Error() }()
	answer := n.talk(t, slices.Concat(request(t, kindAppend, appendEntries(nil)), following(t, nil)))
	if strings.Count(answer, "Success\xc3") != 2 || n.raft.LastIndex() != 8 {
		t.Errorf("the log ends at %d; answered %q", n.raft.LastIndex(), answer)
	}
}
