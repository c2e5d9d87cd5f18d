package cli

import (
	"context"
	"flag"
	"io"
	"slices"
	"strings"

	"raftrig/fault"
	"raftrig/internal/workload"
	"raftrig/loadgen"
)

// CheckLoad returns the usage error with which every product's client would refuse a run with
// these arguments. It needs no cluster. What depends on the product, such as its own flags, is
// left to the client.
func CheckLoad(args []string) error {
	c := &command{flags: flag.NewFlagSet("", flag.ContinueOnError), product: anyProduct}
	c.product.NumberLen, c.product.Workloads = 1, []string{workload.Kubernetes}
	c.flags.SetOutput(io.Discard)
	var k knobs
	c.register(&k)
	// Some products ignore the number of keys.
	if c.parse(slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "KEYS=") })) != nil {
		return nil
	}
	c.product.Name = "raftrig" // in the list of read levels
	script := k.faults
	if strings.HasPrefix(strings.TrimSpace(script), "@") { // the client reads it in its own directory
		k.faults = ""
	}
	if err := k.resolve(c.flags, c.product); err != nil {
		return err
	}
	if script != "" && k.Mode != loadgen.Open {
		return loadgen.Usagef("-faults requires an open loop: use MODE=open RATE=500")
	}
	if k.faults != "" {
		return k.checkScript(fault.AnyNode)
	}
	return nil
}

// checkScript refuses a script that is malformed, or that injects nothing in any cluster of up
// to so many nodes.
func (k *knobs) checkScript(nodes int) error {
	var c fault.Cluster
	for id := range nodes {
		c.Members = append(c.Members, id+1)
	}
	steps, err := fault.Read(k.faults, nodes)
	if err == nil {
		err = steps.CheckEffect(c, k.Rate)
	}
	if err != nil {
		return loadgen.Usagef("-faults: %v", err)
	}
	return nil
}

// checkFlags is like CheckLoad, with what this product and these hosts allow.
func (c *command) checkFlags(_ context.Context, args []string) error {
	var k knobs
	c.register(&k)
	c.loadFlags()
	to := c.flags.Int("to", 1, "`node` that becomes the leader")
	if err := c.parse(args); err != nil {
		return err
	}
	if err := k.resolve(c.flags, c.product); err != nil || c.endpoints != "" {
		return err
	}
	hosts, err := c.hostList()
	switch {
	case err != nil:
		return err
	case k.leader > len(hosts):
		return loadgen.Usagef("-leader %d: the cluster has nodes 1 to %d", k.leader, len(hosts))
	case k.faults != "":
		if err := k.checkScript(len(hosts)); err != nil {
			return err
		}
	}
	return checkTarget(*to, len(hosts))
}

func checkTarget(to, nodes int) error {
	if to < 1 || to > nodes {
		return loadgen.Usagef("-to %d: expected a node from 1 to %d", to, nodes)
	}
	return nil
}
