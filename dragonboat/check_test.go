package dragonboat

import (
	"context"
	"io"
	"math"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/serve"
	"raftrig/loadgen/clustertest"
)

// What no node sends ends its connection, and not the node.
func TestPeerCannotEndNode(t *testing.T) {
	t.Setenv(distrustEnv, "1")
	product := product(t)
	c := clustertest.Start(t, product.Servers(), product.QuickElections...)
	peers := peersOf(c)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	o := serve.Options{ID: 2, Peers: peers, DataDir: "x"} // so that it sends chunks alone
	peer := newTransport(&serve.Peers{Listener: gateway.Bound(l, 1, nil), Options: o}, []serve.Options{o})

	message := func(change func(*raftpb.MessageBatch, *raftpb.Message)) func() error {
		return func() error {
			conn, err := peer.GetConnection(context.Background(), peers[1])
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			b := raftpb.MessageBatch{DeploymentId: deployment(o), SourceAddress: peers[2], BinVer: raftio.TransportBinVersion,
				Requests: []raftpb.Message{{Type: raftpb.Replicate, ShardID: firstShard, From: 2, To: 1, Term: 1 << 20, LogIndex: 3, LogTerm: 1}}}
			change(&b, &b.Requests[0])
			if err := conn.SendMessageBatch(b); err != nil {
				return err
			}
			return ended(conn.(*messageConn).conn)
		}
	}
	entry := func(e raftpb.Entry) func() error {
		return message(func(_ *raftpb.MessageBatch, m *raftpb.Message) {
			e.Index, e.Term = 4, m.Term
			m.Entries, m.Commit = []raftpb.Entry{e}, 4
		})
	}
	piece := func(change func(*raftpb.Chunk)) func() error {
		return func() error {
			conn, err := peer.GetSnapshotConnection(context.Background(), peers[1])
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			chunk := chunkOf(peer.members, 0, make([]byte, 2000))
			chunk.DeploymentId, chunk.BinVer = deployment(o), raftio.TransportBinVersion
			change(&chunk)
			if err := conn.SendChunk(chunk); err != nil {
				return err
			}
			return ended(conn.(*frameWriter).conn)
		}
	}
	for name, send := range map[string]func() error{
		"to nobody":       message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.To = 0 }),
		"from nobody":     message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.From = 0 }),
		"from a stranger": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.From = 4 }),
		"from itself":     message(func(b *raftpb.MessageBatch, m *raftpb.Message) { m.From, b.SourceAddress = 1, peers[1] }),
		"another shard":   message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.ShardID = 2 }),
		"moved":           message(func(b *raftpb.MessageBatch, _ *raftpb.Message) { b.SourceAddress = "127.0.0.1:1" }),
		"tick":            message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Type = raftpb.Election }),
		"unknown type":    message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Type = 99 }),
		"members": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) {
			m.Type, m.Hint, m.HintHigh = raftpb.ConfigChangeEvent, 1, 9
		}),
		"snapshot": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) {
			m.Type, m.Snapshot = raftpb.InstallSnapshot, raftpb.Snapshot{Index: 1000, Term: 1}
		}),
		"no term":        message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Type, m.Term = raftpb.RequestPreVote, 0 }),
		"last term":      message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Term = math.MaxUint64 }),
		"transfer to 0":  message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Type, m.Term = raftpb.LeaderTransfer, 0 }),
		"behind the log": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.LogIndex, m.LogTerm, m.Commit = 1000, 0, 1000 }),
		"out of order":   message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Entries = []raftpb.Entry{{Index: 5, Term: m.Term}} }),
		"earlier term": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) {
			m.LogTerm, m.Entries = 2, []raftpb.Entry{{Index: 4, Term: 1}}
		}),
		"no client":       entry(raftpb.Entry{Type: raftpb.EncodedEntry, Cmd: []byte{0, 1}}),
		"session":         entry(raftpb.Entry{Type: raftpb.EncodedEntry, Cmd: []byte{0, 1}, ClientID: 1, SeriesID: 1}),
		"new session":     entry(raftpb.Entry{ClientID: 1, SeriesID: math.MaxUint64 - 1}),
		"compressed":      entry(raftpb.Entry{Type: raftpb.EncodedEntry, Cmd: []byte{2, 1}, ClientID: 1}),
		"without a byte":  entry(raftpb.Entry{Type: raftpb.EncodedEntry, ClientID: 1}),
		"witness's entry": entry(raftpb.Entry{Type: raftpb.MetadataEntry, ClientID: 1}),
		"new member":      entry(raftpb.Entry{Type: raftpb.ConfigChangeEntry, Cmd: []byte("no change")}),
		"proposal": message(func(_ *raftpb.MessageBatch, m *raftpb.Message) {
			m.Type, m.Term, m.Entries = raftpb.Propose, 0, []raftpb.Entry{{Cmd: []byte("x")}}
		}),
		"proposal's term":       message(func(_ *raftpb.MessageBatch, m *raftpb.Message) { m.Type = raftpb.Propose }),
		"piece of another file": piece(func(c *raftpb.Chunk) { c.FileChunkId = 1 }),
		"file elsewhere":        piece(func(c *raftpb.Chunk) { c.Filepath = ".." }),
		"other members":         piece(func(c *raftpb.Chunk) { c.Membership.Witnesses = map[uint64]string{1: "a:1"} }),
		"piece to nobody":       piece(func(c *raftpb.Chunk) { c.ReplicaID = 0 }),
		"no index":              piece(func(c *raftpb.Chunk) { c.Index = 0 }),
		"small piece":           piece(func(c *raftpb.Chunk) { c.Data = c.Data[:10] }),
	} {
		t.Run(name, func(t *testing.T) {
			if err := send(); err != io.EOF {
				t.Errorf("the connection goes on: %v", err)
			}
		})
	}
	before := c.Agreed().Count
	end := c.Load(10, 64)
	c.Reaches(c.Leader(), before+100)
	c.Holds(before, end())
}

// ended is io.EOF when the other side has closed the connection.
func ended(c net.Conn) error {
	c.SetReadDeadline(time.Now().Add(gatewaytest.Patience))
	_, err := c.Read(make([]byte, 1))
	return err
}

// FuzzPeer lets the library have whatever passes check, as two peers of a node
// would send it. What it does not survive ends the process.
func FuzzPeer(f *testing.F) {
	f.Setenv(distrustEnv, "1")
	product := product(f)
	peers := peersOf(clustertest.New(f, product.Servers())) // each worker has its own
	p := product.Server()
	o := gatewaytest.Options(f, p, 1, peers, product.Argv...)
	replica, err := p.Start(o)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { replica.Close() })
	n := replica.(*node)
	log, err := n.host.GetLogReader(firstShard)
	if err != nil {
		f.Fatal(err)
	}
	for kind := range byte(30) {
		f.Add([]byte{kind, 2, 4, 4, 4, 4, 1, 0, 0, 2, 2, 4, 1, 0, 1, 2, 4, 1, 0, 1})
		f.Add([]byte{kind, 3, 5, 4, 4, 5, 0, 0, 1, 0, byte(raftpb.Heartbeat), 3, 5, 0, 0, 4, 0, 0, 0, 0})
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		next := func() (b byte) {
			if len(in) > 0 {
				b, in = in[0], in[1:]
			}
			return b
		}
		near := func(n uint64) uint64 {
			switch b := next(); b {
			case 0:
				return 0
			case 255:
				return math.MaxUint64
			default:
				return max(n+uint64(b%8), 4) - 4
			}
		}
		for len(in) > 0 {
			term := n.leader().Term
			_, last := log.GetRange()
			m := raftpb.Message{Type: raftpb.MessageType(next()), From: uint64(next()), To: 1, ShardID: firstShard,
				Term: near(term), LogTerm: near(term), LogIndex: near(last), Commit: near(last),
				Hint: uint64(next()), HintHigh: uint64(next()), Reject: next()%2 == 1}
			for i := range uint64(next() % 4) {
				m.Entries = append(m.Entries, raftpb.Entry{Index: m.LogIndex + 1 + i, Type: raftpb.EntryType(next()), Term: near(term),
					ClientID: uint64(next()), SeriesID: uint64(next()), Cmd: make([]byte, next()%16)})
			}
			b := raftpb.MessageBatch{DeploymentId: deployment(o), BinVer: raftio.TransportBinVersion,
				SourceAddress: peers[int(m.From)], Requests: []raftpb.Message{m}}
			if err := n.transport.take(m.From, kindMessages, marshal(&b, b.SizeUpperLimit())); err != nil && !strings.Contains(err.Error(), "refused") {
				t.Error(err)
			}
		}
		// The library takes messages at the beginning of a turn.
		for range 2 {
			r, err := n.host.QueryRaftLog(firstShard, 1, 2, 1)
			if err == dragonboat.ErrSystemBusy {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			<-r.ResultC()
			r.Release()
		}
	})
}
