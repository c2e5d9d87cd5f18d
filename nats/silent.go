package nats

import (
	"context"
	"io"
	"net"
	"net/netip"
	"time"
)

// staysSilent reports whether addr accepts a connection, and ignores a line until ctx's deadline.
// A NATS client waits for the server to speak first, so a missing greeting does not distinguish a
// hung server from the port of HTTP, gRPC or TLS. Those reject the line, or close the connection.
func staysSilent(ctx context.Context, addr netip.AddrPort) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, "PING\r\n\r\n"); err != nil {
		return false
	}
	sent := time.Now()
	n, _ := conn.Read(make([]byte, 1))
	return n == 0 && ctx.Err() == context.DeadlineExceeded && time.Since(sent) >= greetingWait/2
}
