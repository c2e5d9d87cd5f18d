package rig

import (
	"cmp"
	"context"
	"slices"

	"raftrig/internal/host/inventory"
	"raftrig/internal/system/capability"
)

// LacksMemory says why this host's /dev/shm has no room for a new cluster of the product and
// what to do, or returns "". It does not check hosts that are reached over ssh.
func (p *Product) LacksMemory(ctx context.Context) string {
	c, err := p.call(ctx, Streams{})
	if err != nil || c.overSSH() || c.lacksMemory(inventory.MaxNodes) == "" {
		return ""
	}
	nodes, _ := c.processes()                // none before fleet is built
	if slices.ContainsFunc(nodes, started) { // they have taken their share
		return ""
	}
	size := cmp.Or(len(nodes), inventory.Default().Size())
	why := c.lacksMemory(size)
	if why == "" {
		return ""
	}
	if onDisk := c.supported("DURABLE=written"); onDisk != nil && onDisk.lacksMemory(size) == "" {
		why += ", or use DURABLE=written"
	}
	return why
}

func (c *call) lacksMemory(nodes int) string {
	return capability.SharedMemory(c.desc.Server.SharedMemory.MiB(nodes))(capability.Self)
}
