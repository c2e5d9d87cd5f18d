package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// cleanup is the verb of products that have Product.Cleanup.
const cleanup = "cleanup"

// adminTimeout bounds one step on an existing cluster, such as discovery.
const adminTimeout = 30 * time.Second

// cleanupTimeout allows for deleting millions of keys in small batches.
const cleanupTimeout = time.Hour

// discover returns the members of the cluster that -endpoints names.
func (c *command) discover() ([]string, error) {
	if c.members != nil {
		return c.members, nil
	}
	return c.rediscover(c.note)
}

func (c *command) rediscover(note func(string)) ([]string, error) {
	if err := secret.CheckEndpoints(c.endpoints); err != nil {
		return nil, loadgen.Usagef("%v", err)
	}
	endpoints := strings.FieldsFunc(c.endpoints, func(r rune) bool { return r == ',' || r == ' ' })
	if len(endpoints) == 0 {
		return nil, loadgen.Usagef("ENDPOINTS: expected host:port of one or more members, separated by commas")
	}
	ctx, cancel := context.WithTimeout(c.ctx, adminTimeout)
	defer cancel()
	var err error
	c.members, err = c.product.Discover(ctx, endpoints, note)
	// What the fleet knows describes other nodes.
	c.topology, c.zones, c.rtt, c.machines = "existing", "", "", ""
	return c.members, err
}

func (c *command) note(text string) { fmt.Fprintf(c.stderr, "%s-client: %s\n", c.product.Name, text) }

// adopt prepares a cluster that -endpoints names for a run, if the user allows writes.
// It precedes hostList, because Form may decide which servers are the run's nodes.
func (c *command) adopt(ctx context.Context, k *knobs) error {
	if c.endpoints == "" {
		return nil
	}
	noted, told := map[string]bool{}, c.members != nil // by an earlier discovery
	once := func(text string) {
		if !noted[text] && !told {
			c.note(text)
		}
		noted[text] = true
	}
	if _, err := c.rediscover(once); err != nil {
		return err
	}
	told = false
	switch {
	case k.faults != "":
		return loadgen.Usagef("FAULTS: faults cannot be injected into an existing cluster")
	case !k.Foreign:
		return loadgen.Usagef("ENDPOINTS names an existing cluster: FOREIGN=1 (-foreign) writes there, to %s", k.writes(c.product))
	case c.product.Form == nil:
		return nil
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	bounded, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	changed := false
	_, err = c.product.Form(bounded, sys, func(did string) {
		changed = true
		c.note(did)
	})
	if err == nil && changed {
		_, err = c.rediscover(once)
	}
	if ctx.Err() != nil {
		return errInterrupted
	}
	return err
}

// adviseDown adds what to do about a node that does not answer.
func (c *command) adviseDown(err error) error {
	switch {
	case errors.As(err, new(*loadgen.AccessError)):
		return err
	case c.endpoints != "":
		return fmt.Errorf("%w: add a reachable address of that member to ENDPOINTS, or run without it (DEGRADED=1)", err)
	}
	return fmt.Errorf("%w: start it (make start), or run without it (DEGRADED=1)", err)
}

// reserve checks the run against the cluster's storage, where the product can.
func reserve(ctx context.Context, sys loadgen.System, config loadgen.Config, note func(string)) error {
	r, ok := sys.(loadgen.Reserver)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	estimate, err := r.Reserve(ctx, config)
	if estimate != "" {
		note(estimate)
	}
	return err
}

// countOtherWrites records by how much more an existing cluster's log has grown than the
// run explains. before is the leader before the run.
func (c *command) countOtherWrites(ctx context.Context, sys loadgen.System, before *loadgen.NodeStatus, run *record.Run) {
	// The counters lack the writes of a fault run's probe and of a lost client.
	lost := slices.ContainsFunc(run.Clients, func(x record.Client) bool { return x.Err != "" })
	if before == nil || !run.Cluster.Foreign || run.Script != "" || lost {
		return
	}
	if after := loadgen.Leading(c.ask(context.WithoutCancel(ctx), sys)); after != nil {
		run.Cluster.OtherWrites = otherWrites(*before, *after, run)
	}
}

// otherWrites is a lower bound: every request that may have been applied counts as the run's.
func otherWrites(before, after loadgen.NodeStatus, run *record.Run) uint64 {
	w, m := run.Warmup, run.Measured
	from, to, own := before.Count, after.Count, run.AckedTotal+w.Unanswered+m.Unanswered
	if to == 0 {
		// Only the log index is known. Reads, refused requests and elections take entries too.
		if before.Term != after.Term {
			return 0
		}
		from, to, own = before.Applied, after.Applied, w.OK+w.Failed+w.Unanswered+m.OK+m.Failed+m.Unanswered
	}
	return to - min(to, from+uint64(own))
}

// estimateTraffic prints the cost of an open loop's cross-zone traffic before it is incurred.
func (c *command) estimateTraffic(cluster record.Cluster, k loadgen.Config) {
	if k.Mode != loadgen.Open {
		return
	}
	length := k.Warmup + k.Measure
	if text := cluster.TrafficCost(k.Scheduled(0, length)/length.Seconds()*(1-k.Reads), k.MeanSize()); text != "" {
		c.note(text)
	}
}

// cleanup removes what runs have written, and nothing else.
func (c *command) cleanup(ctx context.Context, args []string) error {
	foreign := c.flags.Bool("foreign", false, "allow changes to an existing cluster that raftrig did not start")
	if err := c.parse(args); err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	if !*foreign && (c.endpoints != "" || loadgen.Foreign(c.ask(ctx, sys)) != nil) {
		return loadgen.Usagef("this is an existing cluster: FOREIGN=1 (-foreign) removes what raftrig has written there")
	}
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	did, err := c.product.Cleanup(ctx, sys)
	if err == nil {
		_, err = fmt.Fprintln(c.stdout, did)
	}
	return err
}
