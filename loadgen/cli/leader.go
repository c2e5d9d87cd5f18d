package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"raftrig/internal/check"
	"raftrig/internal/load/safety"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/loadgen/report"
	"raftrig/record"
	"raftrig/record/history"
)

// poll is how often a node is asked for something that has to come.
const poll = 50 * time.Millisecond

// unknown is what somebody else's server does not tell.
const unknown = "unknown"

// ask the current members.
func (c *command) ask(ctx context.Context, sys loadgen.System) []loadgen.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	began := time.Now()
	nodes := loadgen.Among(sys.Status(ctx), c.roster.Members())
	c.changes.Note(began, nodes)
	return nodes
}

// down is the first node that did not answer.
func down(nodes []loadgen.NodeStatus) error {
	for _, n := range nodes {
		if n.Err != nil {
			return n.Err
		}
	}
	return nil
}

// settled reports whether there is a leader that every answering node follows.
func settled(nodes []loadgen.NodeStatus) bool {
	l := loadgen.Leading(nodes)
	return l != nil && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil && n.Leader != l.Node })
}

// await asks until ok takes the answer, or the time is up.
func (c *command) await(ctx context.Context, sys loadgen.System, limit time.Duration, ok func([]loadgen.NodeStatus) bool) ([]loadgen.NodeStatus, bool) {
	end := time.Now().Add(limit)
	for {
		nodes := c.ask(ctx, sys)
		if ok(nodes) {
			return nodes, true
		}
		if ctx.Err() != nil || time.Now().After(end) {
			return nodes, false
		}
		select {
		case <-ctx.Done():
		case <-time.After(poll):
		}
	}
}

func (c *command) status(ctx context.Context, args []string) error {
	asJSON := c.flags.Bool("json", false, "print JSON")
	if err := c.parse(args); err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	nodes := c.ask(ctx, sys)
	if *asJSON || c.result != nil {
		type node struct {
			loadgen.NodeStatus
			Err string `json:",omitempty"`
		}
		list := make([]node, len(nodes))
		for i, n := range nodes {
			n.Settings = secret.Settings(n.Settings)
			list[i].NodeStatus = n
			if n.Err != nil {
				list[i].Err = n.Err.Error()
			}
		}
		e := json.NewEncoder(cmp.Or(c.result, c.stdout))
		e.SetIndent("", "  ")
		err = e.Encode(list)
	} else {
		w := tabwriter.NewWriter(c.stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "node\taddress\trole\tleader\tterm\tapplied\tcount\tdigest\tversion\tdurable\telection timeout")
		for _, n := range nodes {
			if n.Err != nil {
				why := errors.Unwrap(n.Err) // without the node, which the row has
				if why == nil {
					why = n.Err
				}
				fmt.Fprintf(w, "%d\t%s\t%v\n", n.Node, n.Addr, why)
				continue
			}
			role := "follower"
			if n.Leads {
				role = "leader"
			} else if n.Learner {
				role = "learner"
			}
			applied, count := strconv.FormatUint(n.Applied, 10), strconv.FormatUint(n.Count, 10)
			if n.Foreign {
				count, n.Digest, n.Version = unknown, unknown, cmp.Or(n.Version, unknown)
				if n.Applied == 0 {
					applied = unknown
				}
			}
			fmt.Fprintf(w, "%d\t%s\t%s\t%d\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", n.Node, n.Addr, role, n.Leader, n.Term, applied, count, n.Digest, n.Version,
				cmp.Or(n.Durable, unknown), cmp.Or(n.Settings[record.ElectionTimeout], unknown))
		}
		err = w.Flush()
		id := (&record.Run{Cluster: clusterOf(c.product.Name, c.topology, nodes)}).Identity()
		for _, x := range [][2]string{{"program", "program"}, {"settings", "server"}} {
			value := id.Column(x[1])
			if value == "" && loadgen.Foreign(nodes) != nil {
				value = unknown + ": an existing cluster"
			}
			if value != "" && err == nil {
				_, err = fmt.Fprintf(c.stdout, "%s: %s\n", x[0], value)
			}
		}
	}
	if err != nil {
		return err
	}
	if err := down(nodes); err != nil {
		return err
	}
	if loadgen.Leading(nodes) == nil {
		return errors.New("no node leads: see the servers' logs")
	}
	return nil
}

func (c *command) leader(ctx context.Context, args []string) error {
	var wait time.Duration
	c.flags.Var(seconds(&wait, 0), "wait", "`time` to wait for a leader that all others follow")
	among := c.flags.String("nodes", "", "comma-separated `numbers` of the nodes that must be up (default all)")
	if err := c.parse(args); err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	missing := func(nodes []loadgen.NodeStatus) error {
		return down(slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool {
			return *among != "" && !slices.Contains(strings.Split(*among, ","), strconv.Itoa(n.Node))
		}))
	}
	nodes, ok := c.await(ctx, sys, wait, func(nodes []loadgen.NodeStatus) bool {
		return settled(nodes) && (wait == 0 || missing(nodes) == nil)
	})
	l := loadgen.Leading(nodes)
	if l == nil || !ok {
		if err := missing(nodes); err != nil {
			return fmt.Errorf("no settled leader: %w", err)
		}
		return errors.New("no settled leader: the nodes do not agree on one; see the servers' logs")
	}
	fmt.Fprintf(c.stdout, "node %d leads, term %d\n", l.Node, l.Term)
	return c.writeResult(leadership{l.Node, l.Term, l.Version})
}

func (c *command) transfer(ctx context.Context, args []string) error {
	to := c.flags.Int("to", 0, "`node` that becomes the leader")
	if err := c.parse(args); err != nil {
		return err
	}
	hosts, err := c.hostList()
	if err != nil {
		return err
	}
	if err := checkTarget(*to, len(hosts)); err != nil {
		return err
	}
	if !c.roster.Has(*to) {
		return loadgen.Usagef("-to %d: that node is not a member: choose one of %v", *to, c.roster.Members())
	}
	if err := c.checkNonVoters(*to); err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	l, err := c.lead(ctx, sys, *to)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.stdout, "node %d leads, term %d\n", l.Node, l.Term)
	return c.writeResult(leadership{l.Node, l.Term, l.Version})
}

// transferTimeout bounds a transfer and the wait until it shows.
const transferTimeout = 10 * time.Second

// lead makes a node the leader, and waits until every node that answers says
// so.
func (c *command) lead(ctx context.Context, sys loadgen.System, node int) (*loadgen.NodeStatus, error) {
	bounded, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	if err := sys.TransferLeader(bounded, node); err != nil {
		return nil, err
	}
	nodes, ok := c.await(ctx, sys, transferTimeout, func(nodes []loadgen.NodeStatus) bool {
		return settled(nodes) && loadgen.Leading(nodes).Node == node
	})
	if !ok {
		return nil, fmt.Errorf("node %d does not lead %v after the transfer: see the servers' logs", node, transferTimeout)
	}
	return loadgen.Leading(nodes), nil
}

// form makes a cluster of nodes that have been started.
func (c *command) form(ctx context.Context, args []string) error {
	wait := c.flags.Duration("wait", 30*time.Second, "`time` allowed for every node to become a member")
	if err := c.parse(args); err != nil {
		return err
	}
	if *wait <= 0 {
		return loadgen.Usagef("-wait %v: expected more than 0", *wait)
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	bounded, cancel := context.WithTimeout(ctx, *wait)
	defer cancel()
	text, err := c.product.Form(bounded, sys, func(did string) { fmt.Fprintln(c.stdout, did) })
	switch {
	case err == nil:
		// Followers learn of the leader a moment after its election, and the next command may ask them.
		c.await(bounded, sys, transferTimeout, settled)
		_, err = fmt.Fprintln(c.stdout, text)
	case ctx.Err() != nil:
		err = errors.New("interrupted; it can be run again")
	case bounded.Err() != nil:
		err = fmt.Errorf("not done after %v: %w", *wait, err)
	}
	return err
}

// verify holds a record against the cluster.
func (c *command) verify(ctx context.Context, args []string) error {
	path := c.flags.String("record", "", "the run's record `file` (default the newest in -out)")
	out := c.flags.String("out", "results/"+c.product.Name, "`folder` of the records")
	uptime := c.flags.Float64("uptime", 0, "`seconds` since the start of the nodes: an older run is refused; 0 if unknown")
	inspect := c.flags.Bool("inspect", false, inspectUsage)
	var wait time.Duration
	c.flags.Var(seconds(&wait, 10*time.Second), "wait", "`time` for the nodes to reach one index")
	if err := c.parse(args); err != nil {
		return err
	}
	named := *path != ""
	if !named {
		newest, err := newestRecord(*out)
		if err != nil {
			return err
		}
		*path = newest
	}
	run, err := record.Read(*path)
	if err != nil {
		return err
	}
	if run.Product != c.product.Name {
		return fmt.Errorf("%s is a record of %s: -record (RECORD=FILE) names another", *path, run.Product)
	}
	least, lacks := "", ""
	if strings.HasSuffix(strings.TrimSuffix(*path, ".gz"), partialSuffix) {
		if run.AckedTotal == 0 {
			return fmt.Errorf("the last run was killed before its record, %s, had any acknowledged request: there is nothing to verify; RECORD=FILE (-record) names another", *path)
		}
		least, lacks = "at least ", fmt.Sprintf(" (the run was killed: %s may lack its last %d seconds)", *path, checkpointEvery)
	}
	result := &verification{Record: *path, Acknowledged: run.AckedTotal, Partial: least != "", Version: run.Cluster.Versions[run.Product]}
	over := run.Started.Add(time.Duration((run.Knobs.WarmupS + run.MeasuredS + run.DrainedS) * 1e9))
	if !named && *uptime > 0 && time.Since(over).Seconds() > *uptime {
		return fmt.Errorf("the newest record, %s, is from before the nodes were started: run the client first, or name it by RECORD=FILE (-record) if their log is on disk", *path)
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	h, err := history.Open(*path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if n := loadgen.Foreign(c.ask(ctx, sys)); n != nil && !*inspect {
		return fmt.Errorf("cannot verify: node %d at %s belongs to an existing cluster, and reports neither a count of applied requests nor a digest; INSPECT=1 (-inspect) downloads its data instead", n.Node, n.Addr)
	} else if n != nil {
		run.Cluster.Foreign = true
		return c.verifyExisting(result, safety.Check(ctx, sys, h, run, safety.Options{Inspect: true}).Proof)
	}
	// Followers learn of the last commit by the next heartbeat.
	var settled bool
	nodes, _ := c.await(ctx, sys, wait, func(nodes []loadgen.NodeStatus) bool {
		settled = !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil || n.Applied != nodes[0].Applied })
		return settled && !mayBeReplaying(run, nodes)
	})
	if err := down(nodes); err != nil {
		return fmt.Errorf("cannot verify: %w", err)
	}
	faults := Check(run, nodes, settled)
	// Which requests are there says more than how many, where the run has kept it.
	which := ""
	if h != nil {
		p := safety.Check(ctx, sys, h, run, safety.Options{Members: c.roster.Members()})
		if result.Proof = &p.Proof; p.State == record.Violated {
			faults = append([]string{p.Text}, slices.DeleteFunc(faults, func(f string) bool { return strings.Contains(p.Text, f) })...)
		}
		for _, x := range []record.Property{p.Writes, p.History} {
			if x.Result == record.NotChecked {
				which += x.Result + ": "
			}
			which += x.Text + "; "
		}
	}
	c.printCoverage(result)
	err = c.writeResult(result.conclude(nodes, faults))
	if len(faults) > 0 {
		return fmt.Errorf("verify FAILED for %s: %s", *path, strings.Join(faults, "; "))
	}
	agree := "agree on digest " + nodes[0].Digest
	if nodes[0].Digest == "" {
		agree = "report no digest of their state"
	}
	fmt.Fprintf(c.stdout, "verify: OK: %s%s%d acknowledged%s, %d applied since; %s at index %d %s\n",
		which, least, run.AckedTotal, lacks, nodes[0].Count-run.AppliedBefore, report.Plural(len(nodes), "node"), nodes[0].Applied, agree)
	return err
}

// printCoverage precedes the result of verify, which scripts expect on the last line.
func (c *command) printCoverage(v *verification) {
	if v.Version != "" {
		fmt.Fprintln(c.stdout, "server:", v.Version)
	}
	if checks := v.checks(); checks.Result() == check.NotChecked {
		fmt.Fprintf(c.stdout, "safety check: %s: %s\n", checks.Tally(), checks.Reason())
	}
}

// mayBeReplaying reports whether the nodes lack requests that they may still apply. After a
// restart they agree on an old index until a new leader has committed its first entry.
func mayBeReplaying(run *record.Run, nodes []loadgen.NodeStatus) bool {
	leader := loadgen.Leading(nodes)
	return len(safety.Shortfall(run, nodes)) > 0 && (leader == nil || leader.Term != cmp.Or(run.Cluster.TermAfter, run.Cluster.TermBefore))
}

// verifyExisting reports the safety check of an existing cluster, which has no counts to
// fall back on.
func (c *command) verifyExisting(result *verification, p record.Proof) error {
	result.Proof = &p
	c.printCoverage(result)
	switch {
	case p.State == record.Violated:
		_ = c.writeResult(result.conclude(nil, []string{p.Text})) // the violation is the error to report
		return fmt.Errorf("verify FAILED for %s: %s", result.Record, p.Text)
	case p.Writes.Result != record.Passed:
		return fmt.Errorf("cannot verify: %s", p.Writes.Text)
	}
	_, err := fmt.Fprintf(c.stdout, "verify: OK: %s\n", p.Text)
	return cmp.Or(c.writeResult(result.conclude(nil, nil)), err)
}

// Check compares a run's count of acknowledged requests with the nodes' counts, and their
// digests at equal indexes. All nodes have answered; settled says whether they reached
// one index.
func Check(run *record.Run, nodes []loadgen.NodeStatus, settled bool) (faults []string) {
	faults = append(safety.Shortfall(run, nodes), safety.Divergence(nodes)...)
	if !settled {
		var indexes []string
		for _, n := range nodes {
			indexes = append(indexes, fmt.Sprintf("node %d %d", n.Node, n.Applied))
		}
		faults = append(faults, "the nodes did not reach the same index: "+strings.Join(indexes, ", ")+": is something writing, or a follower behind?")
	}
	return faults
}

// newestRecord by time of writing, also that of a run which was killed.
func newestRecord(dir string) (newest string, err error) {
	var when time.Time
	names, err := filepath.Glob(filepath.Join(dir, "*.json*"))
	if err != nil {
		return "", err
	}
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil || !record.IsName(name) {
			continue
		}
		if newest == "" || info.ModTime().After(when) {
			newest, when = name, info.ModTime()
		}
	}
	if newest == "" {
		return "", fmt.Errorf("no record in %s: run the client first, or name one by -record", dir)
	}
	return newest, nil
}
