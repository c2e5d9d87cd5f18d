package dragonboat

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net"
	"reflect"
	"runtime"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

// endpoint is a transport with what it has received.
type endpoint struct {
	*transport
	addr    string
	batches chan raftpb.MessageBatch
	pieces  chan raftpb.Chunk
}

// newEndpoint is node id of a cluster, whose addresses it adds to peers.
func newEndpoint(t *testing.T, id int, peers map[int]string) *endpoint {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	peers[id] = l.Addr().String()
	return &endpoint{addr: peers[id], batches: make(chan raftpb.MessageBatch, 100), pieces: make(chan raftpb.Chunk, 100),
		transport: &transport{peers: &serve.Peers{Listener: gateway.Bound(l, 100, nil), Options: serve.Options{ID: id, Peers: peers, DataDir: "x"}}}}
}

func (e *endpoint) start(t *testing.T) {
	t.Helper()
	e.transport = newTransport(e.peers, []serve.Options{e.peers.Options})
	e.host.Store(new(dragonboat.NodeHost))
	e.Create(config.NodeHostConfig{}, func(b raftpb.MessageBatch) { e.batches <- b },
		func(c raftpb.Chunk) bool { e.pieces <- c; return c.ChunkId < 9 })
	if err := e.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
}

// newPair is nodes 2 and 1 of a cluster: the first one sends.
func newPair(t *testing.T) (a, b *endpoint) {
	t.Helper()
	peers := make(map[int]string)
	a, b = newEndpoint(t, 2, peers), newEndpoint(t, 1, peers)
	a.start(t)
	b.start(t)
	return a, b
}

func receive[T any](t *testing.T, c chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(time.Minute):
		t.Fatal("nothing came")
	}
	return v
}

func (e *endpoint) connect(t *testing.T, to *endpoint) raftio.IConnection {
	t.Helper()
	c, err := e.GetConnection(context.Background(), to.addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func (e *endpoint) batchOf(sizes ...int) raftpb.MessageBatch {
	m := raftpb.Message{Type: raftpb.Replicate, To: 1, From: 2, ShardID: firstShard, Term: 7, Commit: 5}
	for i, n := range sizes {
		m.Entries = append(m.Entries, raftpb.Entry{Term: 7, Index: uint64(i + 1), Type: raftpb.EncodedEntry,
			Key: rand.Uint64(), ClientID: 3, Cmd: append([]byte{0}, bytes.Repeat([]byte{byte(i + 1)}, n)...)})
	}
	return raftpb.MessageBatch{DeploymentId: 4, SourceAddress: e.addr, BinVer: raftio.TransportBinVersion, Requests: []raftpb.Message{m}}
}

func chunkOf(members map[uint64]string, id uint64, data []byte) raftpb.Chunk {
	return raftpb.Chunk{ShardID: firstShard, ReplicaID: 1, From: 2, ChunkId: id, FileChunkId: id, ChunkCount: 10, FileChunkCount: 10,
		Index: 171, Term: 7, Filepath: "/a/snapshot-00000000000000AB.gbsnap", Data: data,
		Membership: raftpb.Membership{Addresses: members}}
}

func TestTransportCarriesMessagesAndChunks(t *testing.T) {
	a, b := newPair(t)
	c := a.connect(t, b)
	for _, sizes := range [][]int{{1}, {64, 64, 64}, {4<<20 + 1, 3}, {5}, {1 << 16, 1 << 16}} {
		sent := a.batchOf(sizes...)
		if err := c.SendMessageBatch(sent); err != nil {
			t.Fatal(err)
		}
		if got := receive(t, b.batches); !reflect.DeepEqual(got, sent) {
			t.Errorf("entries of %v bytes arrive different", sizes)
		}
	}
	s, err := a.GetSnapshotConnection(context.Background(), b.addr)
	if err != nil {
		t.Fatal(err)
	}
	for id := range uint64(10) {
		if err := s.SendChunk(chunkOf(b.members, id, make([]byte, 1<<20))); err != nil {
			t.Fatal(err)
		}
		if got := receive(t, b.pieces); got.ChunkId != id || len(got.Data) != 1<<20 {
			t.Errorf("chunk %d: got %d with %d bytes", id, got.ChunkId, len(got.Data))
		}
	}
	// The receiver has refused the last one and is gone.
	s.(*frameWriter).conn.SetReadDeadline(time.Now().Add(time.Minute))
	if n, err := s.(*frameWriter).conn.Read(make([]byte, 1)); n != 0 || err == nil || isTimeout(err) {
		t.Errorf("the connection goes on: %v", err)
	}
	s.Close()
}

// The first message on a connection that ended while it was idle is usually a vote request.
func TestFirstMessageAfterPeerRestartArrives(t *testing.T) {
	a, b := newPair(t)
	c := a.connect(t, b)
	b.Close()
	receive(t, c.(*messageConn).ended)
	l, err := net.Listen("tcp", b.addr)
	if err != nil {
		t.Fatal(err)
	}
	restarted := &endpoint{batches: b.batches, transport: &transport{peers: &serve.Peers{Listener: gateway.Bound(l, 100, nil), Options: b.peers.Options}}}
	restarted.start(t)
	sent := a.batchOf(1)
	if err := c.SendMessageBatch(sent); err != nil {
		t.Fatal(err)
	}
	if got := receive(t, b.batches); !reflect.DeepEqual(got, sent) {
		t.Errorf("received %+v, want %+v", got, sent)
	}
}

func isTimeout(err error) bool {
	e, ok := err.(net.Error)
	return ok && e.Timeout()
}

// What was received belongs to the receiver: the map keeps it.
func TestTransportDoesNotReuseWhatItHandsOver(t *testing.T) {
	a, b := newPair(t)
	c := a.connect(t, b)
	var got []raftpb.MessageBatch
	for i := range 20 {
		m := a.batchOf(100)
		m.Requests[0].Entries[0].Cmd = bytes.Repeat([]byte{0, byte(i)}, 100)
		if err := c.SendMessageBatch(m); err != nil {
			t.Fatal(err)
		}
		got = append(got, receive(t, b.batches))
	}
	for i, m := range got {
		if cmd := m.Requests[0].Entries[0].Cmd; !bytes.Equal(cmd, bytes.Repeat([]byte{0, byte(i)}, 100)) {
			t.Errorf("command %d became %x", i, cmd)
		}
	}
}

func TestTransportRefusesOtherPeers(t *testing.T) {
	peers, others := map[int]string{}, map[int]string{3: "c:1"}
	a, b := newEndpoint(t, 1, peers), newEndpoint(t, 2, others)
	peers[2], others[1] = b.addr, a.addr
	a.start(t)
	b.start(t)
	for _, pair := range [][2]*endpoint{{a, b}, {b, a}} {
		if _, err := pair[0].GetConnection(context.Background(), pair[1].addr); !errors.As(err, new(serve.Refusal)) {
			t.Errorf("%v", err)
		}
		if _, err := pair[0].GetSnapshotConnection(context.Background(), pair[1].addr); !errors.As(err, new(serve.Refusal)) {
			t.Errorf("%v", err)
		}
	}
}

func frame(body []byte) []byte {
	f := binary.LittleEndian.AppendUint32(nil, uint32(len(body)))
	f = binary.LittleEndian.AppendUint32(f, crc32.Checksum(body, castagnoli))
	return append(f, body...)
}

// What is not right ends its connection, and nothing else.
func TestTransportBadInput(t *testing.T) {
	a, b := newPair(t)
	good := a.connect(t, b)
	wrongSum := frame([]byte("0123"))
	wrongSum[4]++
	for name, tc := range map[string]struct {
		kind uint64
		sent string
	}{
		"kind":            {'x', string(frame([]byte("0123")))},
		"empty frame":     {kindMessages, string(frame(nil))},
		"oversized frame": {kindMessages, "\xff\xff\xff\xff\x00\x00\x00\x00"},
		"checksum":        {kindMessages, string(wrongSum)},
		"no batch":        {kindMessages, string(frame([]byte("not a batch")))},
		"no chunk":        {kindChunks, string(frame(bytes.Repeat([]byte{0xff}, 99)))},
	} {
		t.Run(name, func(t *testing.T) {
			c, _, err := a.peers.Dial(context.Background(), b.addr, tc.kind)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, err := io.WriteString(c, tc.sent); err != nil {
				t.Fatal(err)
			}
			if err := ended(c); isTimeout(err) {
				t.Errorf("%v: want the connection closed", err)
			}
		})
	}
	sent := a.batchOf(10)
	if err := good.SendMessageBatch(sent); err != nil {
		t.Fatal(err)
	}
	if got := receive(t, b.batches); !reflect.DeepEqual(got, sent) {
		t.Error("another connection has suffered")
	}
}

// A header alone costs no memory.
func TestFrameReaderGrowsWithContent(t *testing.T) {
	in := binary.LittleEndian.AppendUint32(nil, maxFrameBytes)
	in = append(in, make([]byte, 4+1000)...)
	runtime.GC() // two collections empty the pool of the buffers of other tests
	runtime.GC()
	f := frameReader{r: bytes.NewReader(in)}
	if _, err := f.next(); err != io.ErrUnexpectedEOF {
		t.Errorf("%v", err)
	}
	if f.body.Cap() > 1<<20 {
		t.Errorf("%d bytes for 1000", f.body.Cap())
	}
}

// marshal makes the body of a frame.
func marshal(m raftpb.Marshaler, atMost int) []byte {
	body := make([]byte, atMost)
	n, err := m.MarshalTo(body)
	if err != nil {
		panic(err)
	}
	return body[:n]
}

func FuzzFrames(f *testing.F) {
	b, c := new(endpoint).batchOf(1, 64), chunkOf(nil, 1, []byte("data"))
	f.Add(frame(marshal(&b, b.SizeUpperLimit())))
	f.Add(bytes.Repeat(frame(marshal(&c, c.Size())), 2))
	f.Add(frame([]byte("x")))
	f.Add([]byte("\x00\x00\x00\x05"))
	f.Fuzz(func(t *testing.T, in []byte) {
		r := frameReader{r: bytes.NewReader(in)}
		rest := in
		for {
			body, err := r.next()
			if err != nil {
				break
			}
			again := frame(body)
			if !bytes.HasPrefix(rest, again) {
				t.Fatalf("%x is read from %x", body, rest)
			}
			rest = rest[len(again):]
		}
	})
}
