package knobs

import (
	"flag"
	"io"
	"slices"
	"strings"

	"raftrig/internal/fault"
	"raftrig/internal/text/about"
	"raftrig/internal/workload"
	"raftrig/loadgen"
)

// Check returns the usage error with which every product's client would refuse a run with these
// arguments. What depends on the product, such as its own flags, is left to the client.
func Check(args []string) error {
	p := AnyProduct
	p.Name, p.NumberLen, p.Workloads = "raftrig", 1, []string{workload.Kubernetes} // the name appears in the list of read levels
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	k := Register(f, p)
	// Some products ignore the number of keys.
	if k.Parse(slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "KEYS=") })) != nil {
		return nil
	}
	script := k.Faults
	if strings.HasPrefix(strings.TrimSpace(script), "@") { // the client reads it in its own directory
		k.Faults = ""
	}
	if err := k.Resolve(); err != nil {
		return err
	}
	if script != "" && k.Mode != loadgen.Open {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS requires an open loop: use MODE=open RATE=500"))
	}
	return k.CheckScript(fault.AnyNode)
}

// CheckScript refuses a fault script that is malformed, or that injects nothing in any cluster of
// up to so many nodes.
func (k *Knobs) CheckScript(nodes int) error {
	if k.Faults == "" {
		return nil
	}
	var c fault.Cluster
	for id := range nodes {
		c.Members = append(c.Members, id+1)
	}
	steps, err := fault.Read(k.Faults, nodes)
	if err == nil {
		err = steps.CheckEffect(c, k.Rate)
	}
	if err != nil {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: %v", err))
	}
	if steps.OnlyWaits() && !k.Untimed { // it would excuse a measurement's errors
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: the script has no fault: add one, or use UNTIMED=1 to check the load alone"))
	}
	return nil
}
