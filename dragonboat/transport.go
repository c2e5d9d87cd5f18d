package dragonboat

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

// A connection goes one way, and its greeting says what comes: messages or pieces of
// a snapshot. They come in frames:
//
//	length      4 bytes, of the body
//	checksum    4 bytes, CRC-32C of the body
//	body        a raftpb.MessageBatch or raftpb.Chunk
//
// Numbers are little-endian. A node in memory sends a snapshot's state first; see stateConn.
const (
	frameSize = 8

	kindMessages = 'm'
	kindChunks   = 's'
	kindState    = 'v' // and then chunks

	// The library makes batches of up to 64 MiB, and one entry may go beyond.
	maxFrameBytes = 80 << 20

	// A peer that does not take a frame in so long, and a second more for each MiB,
	// is given up and dialled again: a busy one would else never get a large batch.
	writeTimeout = 10 * time.Second
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// frameBuffers are shared by all connections, which hold one only during a frame. A batch of
// large entries takes tens of MiB, which are neither allocated each time nor kept for ever.
var frameBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// transport carries the library's messages over TCP. The library has one of its
// own, which makes room for whatever length a frame's header says, dials from
// any address of the host, and writes a message in three pieces; and it has no
// place for what clamp does.
type transport struct {
	peers    *serve.Peers
	members  map[uint64]string // and their addresses, as the library knows them
	inMemory bool
	shards   []shard                             // by group
	host     atomic.Pointer[dragonboat.NodeHost] // set when it can be asked
	starting atomic.Bool                         // some of several groups have not started

	messages raftio.MessageHandler
	chunks   raftio.ChunkHandler
}

// shard is what the transport shares with the replica of one group.
type shard struct {
	states *states         // nil unless inMemory
	limit  *serve.LogLimit // told of followers' progress
	behind chan struct{}   // a token: a heartbeat was clamped
}

// shard returns nil for one that the node does not have.
func (t *transport) shard(id uint64) *shard {
	if id-firstShard >= uint64(len(t.shards)) {
		return nil
	}
	return &t.shards[id-firstShard]
}

func newTransport(peers *serve.Peers, groups []serve.Options) *transport {
	t := &transport{peers: peers, members: make(map[uint64]string), inMemory: peers.DataDir == ""}
	for _, o := range groups {
		s := shard{behind: make(chan struct{}, 1), limit: o.LogLimit()}
		if t.inMemory {
			s.states = newStates()
		}
		t.shards = append(t.shards, s)
	}
	for id, addr := range peers.Peers {
		t.members[uint64(id)] = strings.ToLower(addr)
	}
	return t
}

// Create implements config.TransportFactory. There is one transport for the
// node: the listener is open already.
func (t *transport) Create(_ config.NodeHostConfig, messages raftio.MessageHandler, chunks raftio.ChunkHandler) raftio.ITransport {
	t.messages, t.chunks = messages, chunks
	return t
}

// Validate implements config.TransportFactory.
func (t *transport) Validate(addr string) bool {
	_, _, err := net.SplitHostPort(addr)
	return err == nil
}

// Name implements raftio.ITransport.
func (t *transport) Name() string { return "raftrig-tcp" }

// Start implements raftio.ITransport.
func (t *transport) Start() error {
	t.peers.Start(func(c net.Conn) {
		if err := t.serve(c); err != nil {
			logs.error("raft connection from %v: %v", c.RemoteAddr(), err)
		}
	}, func(err error) { logs.error("accept on %v: %v", t.peers.Addr(), err) })
	return nil
}

// Close implements raftio.ITransport. Connections that were dialled are the
// library's to close.
func (t *transport) Close() error {
	t.peers.Stop()
	return nil
}

// serve hands over what a connection brings, until it ends.
func (t *transport) serve(c net.Conn) error {
	from, kind, err := t.peers.Welcome(c, 0)
	if err != nil {
		return err
	}
	in := frameReader{r: bufio.NewReaderSize(c, 64<<10)}
	if kind == kindState {
		if !t.inMemory {
			return errors.New("a snapshot from a node in memory: start all nodes with the same durability")
		}
		kind, err = kindChunks, t.receiveState(&in)
	}
	for err == nil {
		var body []byte
		if body, err = in.next(); err == nil {
			err = t.take(uint64(from), kind, body)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(net.Error)) {
		return nil // gone
	}
	return err
}

// take hands what a frame holds to the library. That keeps nothing of the body, and
// indexes past the end of some malformed ones.
func (t *transport) take(from, kind uint64, body []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("a malformed message: %v", p)
		}
	}()
	if kind == kindChunks {
		var chunk raftpb.Chunk
		if err := chunk.Unmarshal(body); err != nil {
			return fmt.Errorf("a malformed message: %w", err)
		}
		if err := t.checkChunk(from, &chunk); err != nil {
			return err
		}
		if !t.chunks(chunk) {
			return io.EOF // the library has said why
		}
		return nil
	}
	if kind != kindMessages {
		return fmt.Errorf("a connection of kind %d", kind)
	}
	var batch raftpb.MessageBatch
	if err := batch.Unmarshal(body); err != nil {
		return fmt.Errorf("a malformed message: %w", err)
	}
	if err := t.check(from, &batch); err != nil {
		return err
	}
	for i := range batch.Requests {
		if m := &batch.Requests[i]; m.Type == raftpb.ReplicateResp && !m.Reject {
			t.shard(m.ShardID).limit.Replicated(int(from), m.LogIndex)
		}
	}
	if t.starting.Load() {
		batch.Requests = withoutFirstPreVotes(batch.Requests)
	}
	ready, err := t.clamp(batch.Requests)
	if ready {
		t.messages(batch)
	}
	return err
}

// clamp lets a node in memory come back. A leader tells with its heartbeats up
// to where a follower's log, as it remembers it, is committed. A follower that
// has lost its log does not have that much, which the library takes for
// corruption. An earlier index is always right to tell, so this node is told of
// no more than it has; the leader finds out where its log ends when it sends
// entries, which askForEntries makes it do. A log on disk is not lost: there such a
// heartbeat is refused. The library may not be ready for messages.
func (t *transport) clamp(messages []raftpb.Message) (ready bool, err error) {
	host := t.host.Load()
	if host == nil {
		return false, nil
	}
	for i := range messages {
		m := &messages[i]
		if m.Type != raftpb.Heartbeat || m.Commit == 0 {
			continue
		}
		log, err := host.GetLogReader(m.ShardID)
		if err != nil { // it may start before the library gets the message
			m.Commit = 0
			continue
		}
		_, last := log.GetRange()
		switch {
		case m.Commit <= last:
		case t.inMemory:
			m.Commit = last
			gateway.Notify(t.shard(m.ShardID).behind)
		default:
			return false, fmt.Errorf("heartbeat from node %d refused: it commits entry %d, the log ends at %d", m.From, m.Commit, last)
		}
	}
	return true, nil
}

// GetConnection implements raftio.ITransport.
func (t *transport) GetConnection(ctx context.Context, target string) (raftio.IConnection, error) {
	c := &messageConn{dial: func() (net.Conn, error) {
		conn, _, err := t.peers.Dial(ctx, target, kindMessages)
		return conn, err
	}}
	return c, c.connect()
}

// GetSnapshotConnection implements raftio.ITransport.
func (t *transport) GetSnapshotConnection(ctx context.Context, target string) (raftio.ISnapshotConnection, error) {
	if t.inMemory {
		c, _, err := t.peers.Dial(ctx, target, kindState)
		return &stateConn{frameWriter{c}, t, ctx}, err
	}
	c, _, err := t.peers.Dial(ctx, target, kindChunks)
	return &frameWriter{conn: c}, err
}

// frameWriter is a connection that was dialled.
type frameWriter struct{ conn net.Conn }

// Close implements raftio.IConnection and raftio.ISnapshotConnection.
func (w *frameWriter) Close() { w.conn.Close() }

// SendChunk implements raftio.ISnapshotConnection.
func (w *frameWriter) SendChunk(chunk raftpb.Chunk) error { return w.send(&chunk, chunk.Size()) }

func (w *frameWriter) send(m raftpb.Marshaler, atMost int) error {
	pooled := frameBuffers.Get().(*bytes.Buffer)
	defer frameBuffers.Put(pooled)
	pooled.Reset()
	pooled.Grow(frameSize + atMost)
	buffer := pooled.AvailableBuffer()[:frameSize+atMost]
	n, err := m.MarshalTo(buffer[frameSize:])
	if err != nil {
		return err
	}
	if n > maxFrameBytes {
		return fmt.Errorf("a message of %d bytes: at most %d are possible", n, maxFrameBytes)
	}
	frame := buffer[:frameSize+n]
	binary.LittleEndian.PutUint32(frame, uint32(n))
	binary.LittleEndian.PutUint32(frame[4:], crc32.Checksum(frame[frameSize:], castagnoli))
	w.conn.SetWriteDeadline(time.Now().Add(writeTimeout + time.Duration(n>>20)*time.Second))
	_, err = w.conn.Write(frame)
	return err
}

// frameReader reads frames. Its memory grows with what has come, not with what
// a header promises.
type frameReader struct {
	r    io.Reader
	body *bytes.Buffer // of frameBuffers; nil while it waits for a frame
}

// next returns the body of the next frame, which is valid until the next call.
// The error is io.EOF at the end of a frame only.
func (f *frameReader) next() ([]byte, error) {
	if f.body != nil {
		frameBuffers.Put(f.body)
		f.body = nil
	}
	var head [frameSize]byte
	if _, err := io.ReadFull(f.r, head[:]); err != nil {
		return nil, err
	}
	n := binary.LittleEndian.Uint32(head[:])
	if n == 0 || n > maxFrameBytes {
		return nil, fmt.Errorf("a frame of %d bytes: 1 to %d are possible", n, maxFrameBytes)
	}
	f.body = frameBuffers.Get().(*bytes.Buffer)
	f.body.Reset()
	if _, err := io.CopyN(f.body, f.r, int64(n)); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	if got, want := crc32.Checksum(f.body.Bytes(), castagnoli), binary.LittleEndian.Uint32(head[4:]); got != want {
		return nil, fmt.Errorf("a frame's checksum is %08x, its content has %08x", want, got)
	}
	return f.body.Bytes(), nil
}
