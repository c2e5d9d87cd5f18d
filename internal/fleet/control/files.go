package control

import (
	"context"
	"fmt"
	"strings"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/record"
)

// transferTimeout is enough for some tens of megabytes over a slow line.
const transferTimeout = 15 * time.Minute

// Push copies bin/fleet and files below the root to the hosts whose copies differ, by default
// also to the clients' hosts.
func (t Target) Push(ctx context.Context, files ...string) error {
	c, err := t.connect(currentCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	hosts := c.selection(c.members.Everywhere())
	sent, err := hosts.Push(ctx, files)
	for i, names := range sent {
		if len(names) > 0 {
			t.printf("%s gets %s\n", inventory.Title(hosts.Nodes[i].ID), strings.Join(names, " "))
		}
	}
	return err
}

// Pull fetches from the client's host the files below the paths, and those whose names begin with one.
func (t Target) Pull(ctx context.Context, paths ...string) error {
	c, err := t.connect(allHosts)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	fetched, err := c.members.Pull(ctx, paths)
	for _, file := range fetched {
		t.printf("%s\n", file)
	}
	return err
}

// PullStranded fetches the files of runs that lost their connection to the client's host.
func (t Target) PullStranded(ctx context.Context) error {
	c, err := t.connect(allHosts)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	fetched, err := c.members.PullStranded(ctx)
	for _, file := range fetched {
		fmt.Fprintf(record.Printable(t.stderr()), "fleet: fetched %s of an earlier run\n", file)
	}
	return err
}
