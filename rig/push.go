package rig

import (
	"cmp"
	"context"
	"strings"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/text/secret"
)

// pusher copies programs and other files to the hosts, once after each build.
type pusher struct {
	product identity
	options option.Set
	hosts   hosts
	pushed  *memo[struct{}]
}

func (p pusher) push(ctx context.Context, s Streams, to control.Selection, files ...string) error {
	if err := checkLogin(p.product, p.options); err != nil {
		return err
	}
	// Which hosts a selection has depends on the numbers of nodes and clients.
	key := append([]string{string(to), p.options.Text(option.CLUSTER), p.options.Text(option.CLIENTS)}, files...)
	_, err := p.pushed.do(strings.Join(key, "\x00"), func() (struct{}, error) {
		return struct{}{}, p.hosts.only(to).push(ctx, s, files)
	})
	return err
}

// pushAgent silently gives all nodes' hosts the program that answers requests there.
func (p pusher) pushAgent(ctx context.Context, s Streams) error {
	return p.push(ctx, s.quiet(), control.AllNodes, p.product.workspace.Bin("fleet"))
}

// checkLogin refuses a login in ENDPOINTS or in place of LOGIN's file, before a plan retries it
// or a message quotes it.
func checkLogin(product identity, options option.Set) error {
	if !option.LOGIN.Row().Of(product.name) {
		return nil
	}
	err := secret.CheckEndpoints(options.Text(option.ENDPOINTS))
	if file := options.Text(option.LOGIN); file != "" {
		err = cmp.Or(err, secret.CheckLogin(product.fromRoot(file)))
	}
	if err != nil {
		return UsageError{Err: err}
	}
	return nil
}
