package rig

import (
	"cmp"
	"context"
	"slices"

	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

// LacksMemory says why this host's /dev/shm has no room for a new cluster of the product and
// what to do, or returns "". It does not check hosts that are reached over ssh.
func (p *Product) LacksMemory(ctx context.Context) string {
	a, err := p.assemble(ctx, "")
	if err != nil {
		return ""
	}
	return lacksSharedMemory(ctx, a.described, a.hosts())
}

func lacksSharedMemory(ctx context.Context, d *described, h hosts) string {
	lacks := func(d *described, nodes int) string {
		return capability.SharedMemory(d.desc.Server.SharedMemory.MiB(nodes))(capability.Self)
	}
	if overSSH(d.options) || lacks(d, inventory.MaxNodes) == "" { // any cluster fits, so the hosts need not be asked
		return ""
	}
	nodes, _ := h.processes(ctx)
	if slices.ContainsFunc(nodes, started) { // they have taken their share
		return ""
	}
	size := cmp.Or(len(nodes), inventory.Default().Size())
	why := lacks(d, size)
	if why == "" {
		return ""
	}
	if onDisk := supportedWith(ctx, d, option.DURABLE.Is(record.Written)); onDisk != nil && lacks(onDisk, size) == "" {
		why += ", or use DURABLE=written"
	}
	return why
}
