package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/run"
	"raftrig/internal/run/safety"
	"raftrig/internal/text/about"
	"raftrig/internal/text/plural"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// verify checks a stored run against what the nodes hold now.
func (c *command) verify(ctx context.Context, args []string) error {
	path := c.flags.String("record", "", "the run's record `file` (default the newest in -out)")
	out := c.flags.String("out", "results/"+c.product.Name, "`folder` of the records")
	uptime := c.flags.Float64("uptime", 0, "`seconds` since the start of the nodes: an older run is refused; 0 if unknown")
	inspect := c.flags.Bool("inspect", false, knobs.InspectUsage)
	var wait time.Duration
	c.flags.Var(knobs.Duration(&wait, 10*time.Second), "wait", "`time` for the nodes to reach one index")
	if err := c.parse(args); err != nil {
		return err
	}
	stored, result, err := c.readRecord(*path, *out, *uptime)
	if err != nil {
		return err
	}
	cl, err := c.target.Open(ctx)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	h, err := history.Open(result.Record)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if h != nil && h.Keys == 0 && !c.product.Keyless { // a system with IgnoresKeys wrote it, so only counts can be compared
		h = nil
	}
	options := safety.Options{Inspect: *inspect, Levels: safety.Levels(c.product), Thorough: true}
	nodes := cl.Ask(ctx)
	if n := loadgen.Foreign(nodes); n != nil && !*inspect {
		return fmt.Errorf("cannot verify: node %d at %s belongs to an existing cluster, and reports neither a count of applied requests nor a digest; INSPECT=1 downloads its data instead", n.Node, n.Addr)
	} else if n != nil {
		stored.Cluster.Foreign = true
		return c.verifyWithoutCounts(result, safety.Check(ctx, cl.System, h, stored, options))
	}
	options.Members = c.target.Roster.Members()
	// Followers learn of the last commit by the next heartbeat.
	nodes, _ = cl.Await(ctx, wait, func(nodes []loadgen.NodeStatus) bool {
		if !safety.Counts(cl.System, stored, nodes) {
			return cluster.Restarted(nodes) == nil
		}
		return cluster.SameIndex(nodes) && !mayBeReplaying(stored, nodes)
	})
	if err := cluster.FirstError(nodes); err != nil {
		return fmt.Errorf("cannot verify: %w", err)
	}
	if !safety.Counts(cl.System, stored, nodes) {
		return c.verifyWithoutCounts(result, safety.Check(ctx, cl.System, h, stored, options))
	}
	if h != nil { // it identifies the writes, which says more than their count
		p := safety.Check(ctx, cl.System, h, stored, options)
		if p.Err != nil {
			return p.Err
		}
		result.Proof = &p.Proof
	}
	return c.concludeVerification(result, stored, nodes)
}

// readRecord reads the record at path or, if that is empty, the newest in dir. It refuses one that
// cannot be verified against nodes that have been up for uptime seconds.
func (c *command) readRecord(path, dir string, uptime float64) (stored *record.Run, result *verification, err error) {
	named := path != ""
	if !named {
		if path, err = newestRecord(dir); err != nil {
			return nil, nil, err
		}
	}
	if stored, err = record.Read(path); err != nil {
		return nil, nil, err
	}
	partial := strings.HasSuffix(strings.TrimSuffix(path, ".gz"), run.PartialSuffix)
	ended := stored.Started.Add(time.Duration((stored.Knobs.WarmupS + stored.MeasuredS + stored.DrainedS) * 1e9))
	switch {
	case stored.Product != c.product.Name:
		err = about.Option("RECORD", fmt.Errorf("%s is a record of %s: RECORD=FILE names another", path, stored.Product))
	case stored.Rig.Misconfigured:
		err = fmt.Errorf("cannot verify %s, whose run failed: %s", path, stored.Rig.Fault)
	case partial && stored.AckedTotal == 0:
		err = fmt.Errorf("the last run was killed before its record, %s, had any acknowledged request: there is nothing to verify; RECORD=FILE names another", path)
	case !named && uptime > 0 && time.Since(ended).Seconds() > uptime:
		err = fmt.Errorf("the newest record, %s, is from before the nodes were started: run the client first, or name it by RECORD=FILE if their log is on disk", path)
	}
	return stored, &verification{Record: path, Acknowledged: stored.AckedTotal, Partial: partial, Version: stored.Cluster.Versions[stored.Product]}, err
}

// concludeVerification adds the comparison of counts and digests to the safety check, if there was
// one, and prints the result.
func (c *command) concludeVerification(result *verification, stored *record.Run, nodes []loadgen.NodeStatus) error {
	failures, properties := compareNodes(stored, nodes, cluster.SameIndex(nodes)), ""
	if p := result.Proof; p != nil {
		if p.State == record.Violated {
			failures = append([]string{p.Text}, slices.DeleteFunc(failures, func(f string) bool { return strings.Contains(p.Text, f) })...)
		}
		for _, x := range []record.Property{p.Writes, p.History} {
			if x.Result == record.NotChecked {
				properties += x.Result + ": "
			}
			properties += x.Text + "; "
		}
	}
	c.printCoverage(result)
	err := c.writeResult(result.conclude(nodes, failures))
	if len(failures) > 0 {
		return fmt.Errorf("verify FAILED for %s: %s", result.Record, strings.Join(failures, "; "))
	}
	acknowledged := fmt.Sprintf("%d acknowledged", stored.AckedTotal)
	if result.Partial {
		acknowledged = fmt.Sprintf("at least %s (the run was killed: %s may lack its last %d seconds)", acknowledged, result.Record, run.CheckpointEvery)
	}
	agree := "agree on digest " + nodes[0].Digest
	if nodes[0].Digest == "" {
		agree = "report no digest of their state"
	}
	fmt.Fprintf(c.stdout, "verify: OK: %s%s, %d applied since; %s at index %d %s\n",
		properties, acknowledged, nodes[0].Count-stored.AppliedBefore, plural.Count(len(nodes), "node"), nodes[0].Applied, agree)
	return err
}

// printCoverage precedes the result of verify, which scripts expect on the last line.
func (c *command) printCoverage(v *verification) {
	if v.Version != "" {
		fmt.Fprintln(c.stdout, "server:", v.Version)
	}
	if checks := v.checks(); checks.Result() == check.NotChecked {
		fmt.Fprintf(c.stdout, "safety check: %s: %s\n", checks.Summary(), checks.Reason())
	}
}

// mayBeReplaying reports whether the nodes lack requests that they may still apply. After a
// restart they agree on an old index until a new leader has committed its first entry.
func mayBeReplaying(run *record.Run, nodes []loadgen.NodeStatus) bool {
	leader := loadgen.Leading(nodes)
	return len(safety.Shortfall(run, nodes)) > 0 && (leader == nil || leader.Term != cmp.Or(run.Cluster.TermAfter, run.Cluster.TermBefore))
}

// verifyWithoutCounts reports the safety check of an existing cluster or an unmodified server,
// which has no counts to fall back on.
func (c *command) verifyWithoutCounts(result *verification, checked safety.Result) error {
	if checked.Err != nil {
		return checked.Err
	}
	p := checked.Proof
	result.Proof = &p
	c.printCoverage(result)
	switch {
	case p.State == record.Violated:
		_ = c.writeResult(result.conclude(nil, []string{p.Text})) // the violation is the error to report
		return fmt.Errorf("verify FAILED for %s: %s", result.Record, p.Text)
	case p.Writes.Result != record.Passed:
		return fmt.Errorf("cannot verify: %s", p.Writes.Text)
	case p.Replicas.Code == proof.Suspected:
		return fmt.Errorf("cannot verify: %s", p.Replicas.Text)
	}
	_, err := fmt.Fprintf(c.stdout, "verify: OK: %s\n", p.Text)
	return cmp.Or(c.writeResult(result.conclude(nil, nil)), err)
}

// compareNodes compares a run's count of acknowledged requests with the nodes' counts, and their
// digests at equal indexes. All nodes have answered; settled says whether they reached one index.
func compareNodes(run *record.Run, nodes []loadgen.NodeStatus, settled bool) (faults []string) {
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

// newestRecord returns the record that was written last, even a partial one.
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
		return "", fmt.Errorf("no record in %s: run the client first, or name one by RECORD", dir)
	}
	return newest, nil
}
