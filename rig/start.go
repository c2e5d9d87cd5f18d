package rig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/inventory"
	launch "raftrig/internal/host/started"
	"raftrig/internal/option"
	"raftrig/record"
)

// nodeStart has what the nodes are started with, after all checks have passed.
type nodeStart struct {
	data nodeData
	// setup is nil for servers that require only their command.
	setup *launch.Setup
	// durability is empty if nothing selects one.
	durability string
	// recordedOptions become record.Cluster.Options.
	recordedOptions []string
	// warnings are about options that will not have the effect that the user expects.
	warnings []string
}

// prepareStart checks that the nodes can start, and derives their command and configuration. It
// changes nothing on the hosts.
func prepareStart(ctx context.Context, s Streams, d *described, h hosts) (nodeStart, error) {
	config, err := d.readTemplate()
	if err != nil {
		return nodeStart{}, err
	}
	options := newServerOptions(ctx, d)
	if err := options.refuseUntaken(); err != nil {
		return nodeStart{}, err
	}
	if err := checkStartable(ctx, d, h); err != nil {
		return nodeStart{}, err
	}
	data := newNodeData(d.desc, config, freshSuffixOf(d.options))
	setup, warnings, err := newSetup(ctx, d, config, data)
	for _, warning := range warnings {
		s.notef("warning: %s", warning)
	}
	if err != nil {
		return nodeStart{}, err
	}
	return nodeStart{data: data, setup: setup, durability: d.durability(), recordedOptions: options.recorded(), warnings: options.warnings()}, nil
}

// checkStartable refuses a start that the product, its Makefile or the hosts rule out.
func checkStartable(ctx context.Context, d *described, h hosts) error {
	if typedOptions(d.options).Int(option.SPARES) != 0 {
		if err := checkMembersChange(d.name, d.desc.Capabilities); err != nil {
			return err
		}
	}
	if err := checkSupport(ctx, d); err != nil {
		return err
	}
	if d.desc.Missing != "" {
		return fmt.Errorf("no %s server: %s", d.name, d.desc.Missing)
	}
	if why := cmp.Or(lacksSharedMemory(ctx, d, h), lacksRoomForGroups(ctx, d.desc.Groups, d.options, h)); why != "" {
		return fmt.Errorf("the nodes cannot start: %s", why)
	}
	return checkMakefile(d.identity, d.desc, d.template)
}

// start starts the selected nodes. If they form a cluster by themselves, it waits for a leader.
func (c ownCluster) start(ctx context.Context, s Streams, n nodeStart) error {
	if form := c.desc.Client.Form; form != nil {
		if err := c.startNodes(ctx, s.aside(), n, nil); err != nil {
			return err
		}
		if c.desc.HTTP {
			s.printf("the nodes have started: up would also wait for a leader\n")
		} else {
			s.printf("the nodes are not a cluster yet: run %s, or use up instead of start\n", strings.Join(form, " "))
		}
		return nil
	}
	awaitLeader := slices.Concat([]string{"leader"}, c.desc.Client.ClusterFlags, c.options.Args(option.NODES), electionWait(c.options, "-wait", "60s"))
	if all := c.options.From(); all.Int(option.LEADER) > 1 { // the run then needs no transfer
		awaitLeader = append(awaitLeader, all.Args(option.LEADER)...)
	}
	return c.startWithNonVoters(ctx, s, n, awaitLeader)
}

// electionWait returns the client's flags for the wait for a leader, which are the usual ones unless
// the election timeout is long. Nodes with data elect after up to three timeouts, and may need a second round.
func electionWait(options option.Set, usual ...string) []string {
	const longTimeout, timeouts = 10 * time.Second, 6
	if timeout := options.From().Duration(option.ELECTION_TIMEOUT, 0); timeout >= longTimeout {
		return []string{"-wait", (timeouts * timeout).String()}
	}
	return usual
}

// startAndForm starts the nodes of a product whose client has to form the cluster, and has it do so.
func (c ownCluster) startAndForm(ctx context.Context, s Streams, n nodeStart) error {
	return c.startWithNonVoters(ctx, s, n, slices.Concat(c.desc.Client.Form, electionWait(c.options), []string{"-hosts", "{peers}"}, c.desc.Client.Flags))
}

// startWithNonVoters is startNodes, after which the voters are a cluster. It then adds the
// non-voters that the cluster lacks. If that fails, it stops the nodes.
func (c ownCluster) startWithNonVoters(ctx context.Context, s Streams, n nodeStart, ready []string) error {
	folder := string(c.product.runFolder())
	kept, _, _ := inventory.NonVotersOf(folder)
	if kept == 0 && c.options.Int(option.NON_VOTERS) == 0 || c.options.OrDefault(option.NODES) != "all" {
		return c.startNodes(ctx, s, n, ready)
	}
	s = s.aside()
	if err := c.startNodes(ctx, s, n, ready); err != nil {
		return err
	}
	_, lacking, err := inventory.NonVotersOf(folder)
	if err == nil && lacking {
		err = c.client.query(ctx, s, "add-non-voters")
	}
	if err != nil {
		if stopErr := c.stopAll(context.WithoutCancel(ctx), s); stopErr != nil {
			return errors.Join(err, LeftError{c.product.name, stopErr})
		}
	}
	return err
}

// startNodes starts the sidecar and the selected nodes. ready, unless it is nil, is a subcommand of
// the client that returns when they are ready. If either fails, fleet stops what it has started.
func (c ownCluster) startNodes(ctx context.Context, s Streams, n nodeStart, ready []string) error {
	if err := c.prepareData(ctx, s, n); err != nil {
		return err
	}
	if err := c.sidecar.start(ctx, s); err != nil {
		return err
	}
	for _, warning := range n.warnings {
		s.warn(c.product.name + " " + warning)
	}
	server := c.desc.Server
	if server.StartNote != "" {
		s.notef("%s", server.StartNote)
	}
	argv := n.data.command
	if n.setup != nil {
		argv = moveEnvironment(argv, n.setup, c.product.workspace.Root)
	}
	recorded, _ := json.Marshal(n.recordedOptions) // strings cannot fail
	isFresh := c.options.Has(freshSuffix)
	return c.selected().start(ctx, s, server.StartFlags, func(r *control.StartRequest) {
		r.Command, r.Setup, r.Options = argv, n.setup, string(recorded)
		r.Data, r.Sidecar = cmp.Or(n.data.onDisk(), r.Data), cmp.Or(c.desc.Sidecar.Name, r.Sidecar)
		if ready != nil {
			r.Ready = append([]string{c.desc.Client.Program}, ready...)
		}
		// A node on empty data seldom fails once it has its port, and the wait for a leader notices that too.
		if isFresh && ready != nil && c.product.builtIn() {
			r.Port = cmp.Or(server.Port, r.Port)
		}
		if !isFresh && c.product.runFolder().listsData(externalData{path: server.Data, mayHaveExisted: true}) {
			r.Claim = server.Data
		}
	})
}

// prepareData makes sure that clean will find the nodes' data, and that a folder which stands for {dir} exists.
func (c ownCluster) prepareData(ctx context.Context, s Streams, n nodeStart) error {
	usual, folder := c.desc.Server.Data, c.product.runFolder()
	managed := strings.HasPrefix(n.data.managed, usual)
	logOnDisk := cmp.Or(n.durability, record.Memory) != record.Memory
	if c.options.Has(option.DATA_DIR) && (managed || logOnDisk) {
		knownAsOurs := n.data.folder != usual || folder.listsData(externalData{path: usual})
		if err := folder.addData(externalData{path: n.data.folder, mayHaveExisted: !knownAsOurs}); err != nil {
			return err
		}
	}
	if n.data.temporary != nil && !managed && !slices.Contains(c.desc.Server.Command, usual) {
		return c.onAllNodes(ctx, s, append([]string{"mkdir", "-p"}, n.data.temporary...))
	}
	return nil
}
