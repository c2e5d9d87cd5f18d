// Package forward gives tests a port forward, like that of kubectl or ssh.
package forward

import (
	"io"
	"net"
	"testing"
)

// To returns a loopback address that leads to target until the test ends.
func To(tb testing.TB, target string) string {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { listener.Close() })
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go relay(client, server)
			go relay(server, client)
		}
	}()
	return listener.Addr().String()
}

func relay(to, from net.Conn) {
	defer to.Close()
	_, _ = io.Copy(to, from) // either side may end it
}
