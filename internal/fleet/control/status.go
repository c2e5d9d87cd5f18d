package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/render"
)

// Hosts returns the nodes' addresses. The private ones are those that they use among themselves.
func (t Target) Hosts(private bool) ([]string, error) {
	selection := t.Nodes
	t.Nodes = "" // it is checked below, where it may name no client
	c, err := t.resolve(lastNodes)
	if err != nil {
		return nil, err
	}
	all := c.inv.Hosts()
	if private {
		all = c.inv.PrivateHosts()
	}
	ids, err := selection.ids(len(all), false)
	if err != nil {
		return nil, err
	}
	if ids == nil {
		return all, nil
	}
	var selected []string
	for _, id := range ids {
		selected = append(selected, all[id-1])
	}
	return selected, nil
}

// Status returns the state of the nodes whose hosts answer. The error names the others.
func (t Target) Status(ctx context.Context) ([]wire.Status, error) {
	c, err := t.connect(lastCluster)
	if err != nil {
		return nil, err
	}
	return c.statuses(ctx)
}

func (c *cluster) statuses(ctx context.Context) ([]wire.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	all, err := c.selection(c.members).Status(ctx)
	return slices.DeleteFunc(all, func(status wire.Status) bool { return status.State == "" }), err
}

// NotRunningError means that some nodes are down, dead or paused.
type NotRunningError struct{ Running, Nodes int }

func (e NotRunningError) Error() string {
	return fmt.Sprintf("%d of %d nodes running", e.Running, e.Nodes)
}

// PrintStatus prints a table of the nodes' processes, and when rented hosts terminate. It returns
// a NotRunningError unless all nodes run.
func (t Target) PrintStatus(ctx context.Context) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	statuses, unanswered := c.statuses(ctx)
	if err := render.Write(t.stdout(), "text", statusTable(statuses)); err != nil {
		return err
	}
	if lifetime := c.members.Everywhere().Stays(ctx); lifetime != "" {
		t.printf("%s\n", lifetime)
	}
	running := 0
	for _, status := range statuses {
		if status.State == wire.Running {
			running++
		}
	}
	if unanswered == nil && running < len(statuses) {
		return NotRunningError{running, len(statuses)}
	}
	return unanswered
}

func statusTable(statuses []wire.Status) render.Table {
	rows := render.Table{{"node", "host", "state", "pid", "up_s", "cpu_s", "rss_mib"}}
	for _, status := range statuses {
		pid, up, cpu, rss := "-", "-", "-", "-"
		if status.PID != 0 {
			pid = strconv.Itoa(status.PID)
		}
		if status.Alive() {
			up = fmt.Sprintf("%.1f", status.UptimeS)
			cpu = fmt.Sprintf("%.2f", status.CPUS)
			rss = fmt.Sprintf("%.1f", float64(status.RSSBytes)/(1<<20))
		}
		name := inventory.Title(status.Node)
		if status.Node > 0 {
			name = strconv.Itoa(status.Node)
		}
		rows = append(rows, []string{name, status.Host, string(status.State), pid, up, cpu, rss})
	}
	return rows
}

// CheckCurrent fails for each node that runs a program which has been replaced since its start.
func (t Target) CheckCurrent(ctx context.Context) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	statuses, _ := c.statuses(ctx) // the run reports a host that is down
	var errs []error
	for _, status := range statuses {
		if status.Outdated != "" {
			err := fmt.Errorf("it runs %s: %s starts the new one", status.Outdated, c.inv.Product.Command("restart"))
			errs = append(errs, &fleet.NodeError{Node: status.Node, Err: err})
		}
	}
	return errors.Join(errs...)
}

// Logs prints the last lines of each node's log, or all of it if lines is negative.
func (t Target) Logs(ctx context.Context, lines int) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	return c.selection(c.members).Logs(ctx, lines, t.stdout())
}
