package dragonboat

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4/raftpb"
)

// loopback sends messages to the node's own listener in the stock profile, because the library's
// transport has no other entrance. Concurrent users share the connection, for which the library
// allocates 2 MiB.
type loopback struct {
	mu    sync.Mutex
	conn  net.Conn
	users int
}

// open must be followed by close if it succeeds.
func (l *loopback) open(ctx context.Context, addr string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.users == 0 {
		own, err := net.ResolveTCPAddr("tcp", addr)
		if err != nil {
			return err
		}
		// From another address, an emulated network would take this for the client's traffic, and delay it.
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: own.IP, Zone: own.Zone}}
		if l.conn, err = dialer.DialContext(ctx, "tcp", own.String()); err != nil {
			return err
		}
	}
	l.users++
	return nil
}

func (l *loopback) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.users--; l.users == 0 {
		l.conn.Close()
	}
}

func (l *loopback) send(batch raftpb.MessageBatch) error {
	body, err := batch.Marshal()
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err = l.conn.Write(stockFrame(body))
	return err
}

// stockFrame frames a message batch as the library's internal/transport/tcp.go does.
func stockFrame(body []byte) []byte {
	const magic, raftMessages = 0xAE7D, 100
	order := binary.BigEndian
	header := make([]byte, 18)
	order.PutUint16(header, raftMessages)
	order.PutUint64(header[2:], uint64(len(body)))
	order.PutUint32(header[14:], crc32.ChecksumIEEE(body))
	order.PutUint32(header[10:], crc32.ChecksumIEEE(header)) // with zeros in its own place
	return slices.Concat(order.AppendUint16(nil, magic), header, body)
}
