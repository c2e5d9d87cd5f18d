package dragonboat

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway/kv"
)

// referenceSize is the size of a snapshot's content with DURABLE=memory: the state's last index.
const referenceSize = 8

// states holds the content of a node's snapshots with DURABLE=memory. The library keeps
// snapshots only in files, and writing those would cost a fifth of the CPU with large values.
// So a file merely refers to a state here, which shares its values with the state machine
// and is encoded only when it is sent, as in the other Go products.
type states struct {
	mu     sync.Mutex
	held   map[uint64]*kv.Snapshot // by the index of their last command
	oldest uint64                  // the library needs none before this one
}

func newStates() *states { return &states{held: make(map[uint64]*kv.Snapshot)} }

func (s *states) add(state *kv.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if state.Applied() >= s.oldest {
		s.held[state.Applied()] = state
	}
}

// at returns the state of the library's snapshot at index, or nil if it has been replaced.
// That index also counts entries that are not commands.
func (s *states) at(index uint64) (state *kv.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for applied, held := range s.held {
		if applied <= index && (state == nil || applied > state.Applied()) {
			state = held
		}
	}
	return state
}

// replaceBy frees the states before that of the snapshot at index, which the library now uses.
func (s *states) replaceBy(index uint64) {
	state := s.at(index)
	if state == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.oldest = max(s.oldest, state.Applied())
	maps.DeleteFunc(s.held, func(applied uint64, _ *kv.Snapshot) bool { return applied < s.oldest })
}

// save keeps a state, and writes its reference to the library's file.
func (s *states) save(state *kv.Snapshot, file io.Writer) error {
	s.add(state)
	_, err := file.Write(binary.LittleEndian.AppendUint64(nil, state.Applied()))
	return err
}

// restore replaces the content of machine by what a file refers to. A leader with a data
// directory sends a file with the state itself.
func (s *states) restore(machine kv.Machine, file io.Reader) error {
	content := bufio.NewReader(file)
	var from io.Reader = content
	if reference, _ := content.Peek(referenceSize + 1); len(reference) == referenceSize {
		applied := binary.LittleEndian.Uint64(reference)
		state := s.at(applied)
		if state == nil || state.Applied() != applied {
			return fmt.Errorf("the snapshot refers to the state at index %d, which has not arrived", applied)
		}
		shared := state.Reader()
		defer shared.Close()
		from = shared
	}
	if err := machine.Restore(from); err != nil {
		return err
	}
	restored := machine.Snapshot()
	s.add(restored)
	s.replaceBy(restored.Applied())
	return nil
}

// stateConn sends a snapshot's state ahead of the library's file: its size in one frame, with
// its shard unless that is the first, and then its encoding in any number of them.
type stateConn struct {
	frameWriter
	transport *transport
	ctx       context.Context // ends when the library stops, which it checks only between chunks
}

// SendChunk implements raftio.ISnapshotConnection.
func (c *stateConn) SendChunk(chunk raftpb.Chunk) error {
	defer context.AfterFunc(c.ctx, c.Close)()
	if chunk.ChunkId == 0 {
		if err := c.sendState(chunk.ShardID, chunk.Index); err != nil {
			return err
		}
	}
	if err := c.frameWriter.SendChunk(chunk); err != nil || !chunk.IsLastChunk() {
		return err
	}
	return c.awaitPeer()
}

// awaitPeer returns when the peer has handed over the last chunk, and so closes the connection.
// The library would otherwise probe a follower that still decodes, and send another snapshot.
func (c *stateConn) awaitPeer() error {
	if err := c.conn.(*net.TCPConn).CloseWrite(); err != nil {
		return err
	}
	c.conn.SetReadDeadline(time.Now().Add(writeTimeout))
	_, err := io.Copy(io.Discard, c.conn)
	return err
}

func (c *stateConn) sendState(shard, index uint64) error {
	state := c.transport.shard(shard).states.at(index)
	if state == nil {
		return fmt.Errorf("snapshot %d has been replaced by a newer one", index)
	}
	head := binary.LittleEndian.AppendUint64(nil, uint64(state.Size()))
	if shard != firstShard {
		head = binary.LittleEndian.AppendUint64(head, shard)
	}
	if _, err := c.Write(head); err != nil {
		return err
	}
	_, err := state.WriteTo(c)
	return err
}

// Write sends p as one frame.
func (c *stateConn) Write(p []byte) (int, error) {
	if err := c.send(verbatim(p), len(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// verbatim is a raftpb.Marshaler of bytes.
type verbatim []byte

func (v verbatim) Marshal() ([]byte, error)        { return v, nil }
func (v verbatim) MarshalTo(b []byte) (int, error) { return copy(b, v), nil }

// receiveState reads and keeps what sendState sends.
func (t *transport) receiveState(in *frameReader) error {
	head, err := in.next()
	if err != nil {
		return err
	}
	shard := t.shard(firstShard)
	if len(head) == 16 {
		shard = t.shard(binary.LittleEndian.Uint64(head[8:]))
	}
	if len(head) != 8 && len(head) != 16 || shard == nil {
		return errors.New("a state without its size, or of an unknown shard")
	}
	decoder := kv.NewDecoder()
	for size, got := binary.LittleEndian.Uint64(head), uint64(0); got < size; {
		body, err := in.next()
		if err == nil {
			_, err = decoder.Write(body)
		}
		if err != nil {
			decoder.Finish() // the result is discarded
			return err
		}
		got += uint64(len(body))
	}
	state, err := decoder.Finish()
	if err == nil {
		shard.states.add(state)
	}
	return err
}
