package rig

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/system/exit"
	"raftrig/rig/internal/describe"
)

// client runs the subcommands of a product's client on the client's host. fleet fills in the
// placeholders of their arguments, such as {peers}.
type client struct {
	desc    describe.Client
	options option.Set
	// out is the folder of the records.
	out    string
	hosts  hosts
	pusher pusher
}

// run pushes the client and runs it. It then fetches what the client has written to the paths in pull.
func (c client) run(ctx context.Context, s Streams, args []string, pull ...string) error {
	if err := c.push(ctx, s.quiet()); err != nil {
		return err
	}
	return c.hosts.client(ctx, s, control.ClientRequest{
		Command: append([]string{c.desc.Program}, args...),
		Pull:    pull,
		Leased:  pull != nil && c.options.Has(freshSuffix),
	})
}

// push copies the client, and further files, to its host.
func (c client) push(ctx context.Context, s Streams, files ...string) error {
	return c.pusher.push(ctx, s, control.Clients, slices.Concat(c.desc.Files, files)...)
}

// query runs a subcommand that is about the cluster.
func (c client) query(ctx context.Context, s Streams, subcommand string, args ...string) error {
	return c.run(ctx, s, slices.Concat([]string{subcommand}, c.desc.ClusterFlags, args))
}

// queryResult is query for a subcommand that prints the command's result.
func (c client) queryResult(ctx context.Context, s Streams, subcommand string, args ...string) error {
	return c.query(ctx, s.ToResult(), subcommand, append(args, s.IfJSON(resultFlag)...)...)
}

// pushForLoad copies the client and the file of a fault script to the client's host.
func (c client) pushForLoad(ctx context.Context, s Streams) error {
	if c.options.On(option.JSON) {
		s = s.quiet()
	}
	if script, isFile := strings.CutPrefix(c.options.Text(option.FAULTS), "@"); isFile {
		return c.push(ctx, s.aside(), script)
	}
	return c.push(ctx, s.aside())
}

// load makes one run with these knobs.
func (c client) load(ctx context.Context, s Streams, knobs []string) error {
	args := slices.Concat(c.desc.ClusterFlags, c.desc.Window.Flags(), []string{"-machines", "{machines}", "-clients", "{clients}"})
	if c.options.On(option.JSON) {
		args = append(args, "-json")
	}
	if c.options.On(option.UNTIMED) && c.options.Has(option.FAULTS) {
		args = append(args, "-untimed")
	}
	if c.options.On(option.DETAILS) {
		args = append(args, "-full-summary")
	}
	args = slices.Concat(args, c.options.Args(option.Expected()...), c.options.Args(option.LOCK_TIMEOUT))
	pull := []string{c.out}
	if prefix := c.options.Text(option.HDR_OUT); prefix != "" {
		pull = append(pull, prefix)
	}
	return c.run(ctx, s.ToResult(), slices.Concat(args, s.IfJSON(resultFlag), strings.Fields(c.options.Text(option.FLAGS)), knobs), pull...)
}

// check returns the client's refusal of a run's arguments. Other failures are left to the run itself.
func (c client) check(ctx context.Context, args []string) error {
	var result bytes.Buffer
	argv := slices.Concat([]string{c.desc.Program, "check", resultFlag}, c.desc.ClusterFlags, args)
	_ = c.hosts.client(ctx, Streams{Stdout: &result}, control.ClientRequest{Command: argv})
	var refusal clienterror.Refusal
	if json.Unmarshal(result.Bytes(), &refusal) != nil || refusal.Reason == "" {
		return nil
	}
	return errors.New(refusal.Reason)
}

// nodeReply is a part of what a node says about itself.
type nodeReply struct {
	Node  int
	Leads bool
	// Err is why the node did not reply.
	Err string
}

// askNodes returns each node's reply, or nil if the client lists none.
func (c client) askNodes(ctx context.Context) (replies []nodeReply) {
	var said Capture
	_ = c.query(ctx, said.Streams(nil), "status", "-json") // it fails if a node is down
	if json.Unmarshal(said.Stdout.Bytes(), &replies) != nil {
		return nil
	}
	return replies
}

func (c client) leader(ctx context.Context, s Streams) error { return c.queryResult(ctx, s, "leader") }

func (c client) transferLeader(ctx context.Context, s Streams) error {
	return c.queryResult(ctx, s, "transfer", "-to", c.options.Text(option.TO))
}

// verify checks a run's acknowledged writes against each node.
func (c client) verify(ctx context.Context, s Streams) error {
	args := append([]string{"-uptime", "{uptime}", "-out", c.out}, c.options.Args(option.RECORD)...)
	if inspect := c.options.Text(option.INSPECT); inspect != "" {
		args = append(args, "-inspect="+inspect)
	}
	return c.queryResult(ctx, s, "verify", args...)
}

// cleanup removes what runs have written to the cluster.
func (c client) cleanup(ctx context.Context, s Streams) error {
	return c.query(ctx, s, "cleanup", c.options.Args(option.FOREIGN)...)
}

// pull fetches the records from the client's host.
func (c client) pull(ctx context.Context, s Streams) error {
	return c.hosts.of("").do(ctx, s, func(host control.Controller) error { return host.Pull(ctx, c.out) })
}

// conformance tests the running cluster against the rules of the common front end, or against
// the description of its API.
func (c client) conformance(ctx context.Context, s Streams) error {
	return c.run(ctx, s.ToResult(), slices.Concat([]string{"conformance", "-hosts", "{peers}"}, c.options.Args(option.RULES), s.IfJSON(resultFlag), c.desc.Flags))
}

// diagnose watches the cluster. With addsLoad it also makes a run there, and fetches the record.
func (c client) diagnose(ctx context.Context, s Streams, addsLoad bool) error {
	args := slices.Concat([]string{"diagnose"}, c.desc.ClusterFlags, []string{"-machines", "{machines}"},
		c.options.Args(option.MEASURE), s.IfJSON(resultFlag), c.options.Args(option.RATE, option.SIZE))
	if !addsLoad {
		return c.run(ctx, s.ToResult(), args)
	}
	return c.run(ctx, s.ToResult(), slices.Concat(args, []string{"-foreign", "-out", c.out}, c.options.Args(option.LOCK_TIMEOUT)), c.out)
}

// listLacking prints what the product and the hosts lack for the kinds of faults in KINDS.
func (c client) listLacking(ctx context.Context, s Streams, can catalog.Capabilities) error {
	kinds := strings.Fields(c.options.Text(option.KINDS))
	if i := slices.Index(kinds, string(fault.Transfer)); i >= 0 {
		kinds = slices.Delete(kinds, i, i+1) // no host takes part in it
		if can.NoTransfer {
			s.printf("%s: a product that can transfer its leadership\n", fault.Transfer)
		}
	}
	if i := slices.Index(kinds, string(fault.Return)); i >= 0 && !can.Rejoins() {
		kinds = slices.Delete(kinds, i, i+1)
		s.printf("%s: a product that allows a removed node to start again\n", fault.Return)
	}
	return c.query(ctx, s, "lacks", kinds...)
}

// adoptExisting prepares an existing cluster for a plan, which asks for a leader before its first run.
func (c client) adoptExisting(ctx context.Context, s Streams) error {
	switch {
	case !existingCluster(c.options):
		return nil
	case !c.options.On(option.FOREIGN):
		return option.About(option.ENDPOINTS, exit.Usagef("ENDPOINTS names an existing cluster: FOREIGN=1 allows the runs to write there"))
	case c.desc.Form == nil:
		return nil
	}
	return c.query(ctx, s.aside(), strings.Join(c.desc.Form, " "))
}
