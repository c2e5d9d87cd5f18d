package agent

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

func TestAliasesOfSSHNeedAPrivateAddress(t *testing.T) {
	onlyAddresses := func(_ context.Context, name string) ([]string, error) {
		if net.ParseIP(name) == nil {
			return nil, &net.DNSError{Name: name, IsNotFound: true}
		}
		return []string{name}, nil
	}
	inv, err := inventory.Parse("env", "TRANSPORT=ssh\nNODE1=lab1\nNODE1_PRIVATE=127.0.0.1\nNODE2=lab2\nNODE3=lab3\nCLIENT=labc\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		verb string
		node inventory.Node
		arg  string
		want string
	}{
		{"run", inv.Clients[0], "{peers:80}", "cannot resolve lab2: set NODE2_PRIVATE"},
		{"start", inv.Nodes[0], "{each:n%=@:80}", "cannot resolve lab2: set NODE2_PRIVATE"},
		{"run", inv.Clients[0], "{addr}", "cannot resolve labc: set CLIENT_PRIVATE"},
		{"ports", inv.Nodes[2], "", "set NODE3_PRIVATE"},
		{"start", inv.Nodes[0], "{addr:80}", "<nil>"},
		{"run", inv.Nodes[1], "{dir}", "<nil>"}, // cleaning up needs no name
	} {
		req := wire.Request{Verb: c.verb, Node: c.node, Inv: inv, Command: wire.Command{Argv: []string{"program", c.arg}}}
		if err := checkNames(t.Context(), req, onlyAddresses); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s %s: %v, want %s", c.verb, c.arg, err, c.want)
		}
	}
}
