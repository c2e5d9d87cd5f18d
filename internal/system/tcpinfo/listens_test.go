package tcpinfo

import (
	"net"
	"os"
	"testing"
)

func TestListensOnlyOnItsOwnPort(t *testing.T) {
	table, err := Open(os.Getpid())
	if err != nil {
		t.Skip(err)
	}
	defer table.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := listener.Addr().(*net.TCPAddr).Port
	if !table.Listens(os.Getpid(), port) {
		t.Error("this process's own listener was not found")
	}
	if table.Listens(os.Getppid(), port) {
		t.Error("another process counts as the listener's owner")
	}
	if listener.Close(); table.Listens(os.Getpid(), port) {
		t.Error("a closed listener was found")
	}
}
