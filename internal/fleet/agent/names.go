package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

// The placeholders that stand for the addresses of all nodes, and for the host's own.
var (
	peersRE = regexp.MustCompile(`\{(peers|(each|members|repeat):[^}]*@)`)
	ownRE   = regexp.MustCompile(`\{addr[:}]`)
)

// checkNames refuses a request that needs a name which this host cannot resolve. ssh accepts the
// aliases of the caller's configuration, but the fleet's hosts do not know those.
func checkNames(ctx context.Context, req wire.Request, lookup func(context.Context, string) ([]string, error)) error {
	var needed []inventory.Node
	runs := req.Verb == "start" || req.Verb == "run"
	if runs && slices.ContainsFunc(req.Command.Argv, peersRE.MatchString) {
		needed = slices.Clone(req.Inv.Nodes)
	}
	if req.Verb == "ports" || runs && slices.ContainsFunc(req.Command.Argv, ownRE.MatchString) {
		needed = append(needed, req.Node)
	}
	for _, n := range needed {
		if n.Private == "" {
			continue
		}
		if _, err := lookup(ctx, n.Private); errors.As(err, new(*net.DNSError)) && ctx.Err() == nil {
			return fmt.Errorf("it cannot resolve %s: set %s_PRIVATE in .env to the address at which the other hosts reach %s; aliases of ssh apply only to ssh",
				n.Private, strings.ToUpper(n.Name()), inventory.Title(n.ID))
		}
	}
	return nil
}
