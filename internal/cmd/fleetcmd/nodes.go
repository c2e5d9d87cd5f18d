package fleetcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/secret"
)

// start starts the nodes that do not run, and waits until they are ready, where
// it is told what tells. When either fails or is interrupted, what it has
// started is stopped again, and nothing else.
func start(ctx context.Context, c *call) error {
	argv, ready := c.args, []string(nil)
	if i := slices.Index(argv, "--"); i >= 0 {
		argv, ready = argv[:i], argv[i+1:]
	}
	launch, running := inventory.Launch{Argv: argv, Env: c.environ, Data: c.data, Options: c.given}, 0
	if c.setup != "" {
		text, err := os.ReadFile(c.setup)
		if err = cmp.Or(err, json.Unmarshal(text, &launch.Setup)); err != nil {
			return usagef("start: -setup: %v", err)
		}
	}
	if len(c.ids) == 0 || slices.Max(c.ids) > 0 { // what runs beside the client is no cluster
		running, _ = c.running(ctx)
		if err := c.begin(launch, running == 0); err != nil {
			return err
		}
	}
	limited, cancel := context.WithTimeout(ctx, opTimeout+c.settle)
	defer cancel()
	if c.claim != "" {
		hosts := c.fleet
		if hosts == c.whole {
			hosts = hosts.Everywhere() // with the spares
		}
		_ = hosts.Exec(limited, owned.ClaimData(c.claim), c.stderr, c.stderr) // the start reports a host that is down
	}
	c.fleet.Notes = c.stderr
	sts, err := c.fleet.Start(limited, wire.Command{Argv: argv, Env: c.environ, Settle: c.settle, Port: c.port, Setup: launch.Setup})
	var begun []int
	for i, st := range sts {
		if st.PID != 0 {
			fmt.Fprintf(c.stdout, "%s started (pid %d)\n", inventory.Title(st.Node), st.PID)
			begun = append(begun, c.fleet.Nodes[i].ID)
		}
	}
	if list := fleet.NodeErrors(err); len(list) > 0 {
		err = nil
		for _, e := range list {
			re := (*wire.RunningError)(nil)
			if errors.As(e, &re) && re.Differs == "" {
				fmt.Fprintf(c.stdout, "%s runs already (pid %d)\n", inventory.Title(e.Node), re.PID)
				continue
			}
			err = errors.Join(err, e)
		}
	}
	if err == nil && running > 0 { // only now, or a spare would start with a command that was refused
		_, err = c.inv.BeginWith(c.kept, launch, false)
	}
	if err == nil && len(ready) > 0 {
		err = c.await(ctx, ready)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if err == nil {
		return nil
	}
	if e := c.undo(context.WithoutCancel(ctx), begun); e != nil {
		return fmt.Errorf("%w; what was started could not be stopped again: %v", err, e)
	}
	return err
}

// begin records how a new cluster is started, and selects the members that it has then.
func (c *call) begin(launch inventory.Launch, anew bool) (err error) {
	if anew {
		if c.inv, err = c.inv.BeginWith(c.kept, launch, true); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	if c.whole, err = fleet.Open(c.inv, c.root, c.dir); err != nil {
		return err
	}
	if c.nodes == "" || c.nodes == "all" {
		c.fleet = c.whole
		return nil
	}
	for _, id := range c.ids {
		if err := c.inv.MayStart(id); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	c.fleet = c.whole.Only(c.ids...)
	return nil
}

// undo stops the nodes, and what runs beside the client when no node is left that
// it is for.
func (c *call) undo(ctx context.Context, begun []int) error {
	if _, err := c.whole.Only(begun...).Stop(ctx, 0); err != nil {
		return err
	}
	for _, id := range begun {
		fmt.Fprintf(c.stdout, "%s stopped again\n", inventory.Title(id))
	}
	if running, _ := c.running(ctx); running > 0 {
		return nil
	}
	if err := c.inv.End(c.kept); err != nil || c.beside == "" {
		return err
	}
	f, err := fleet.Open(c.inv, c.root, filepath.Join("run", c.beside))
	if err == nil {
		_, err = f.Clients().Stop(ctx, 0)
	}
	return err
}

// running counts the nodes of the whole cluster that have a process. A host that
// does not answer has none.
func (c *call) running(ctx context.Context) (running, all int) {
	sts, _ := c.whole.Status(ctx)
	for _, st := range sts {
		if st.Alive() {
			running++
		}
	}
	return running, len(sts)
}

// await runs the command that returns when the nodes are ready.
func (c *call) await(ctx context.Context, command []string) error {
	if len(c.ids) > 0 && !slices.Contains(c.ids, 0) {
		// Nodes may be started one by one, and the first have nobody to elect them.
		running, all := c.running(ctx)
		if most := all/2 + 1; running < most {
			fmt.Fprintf(c.stdout, "%d of %d nodes run: no leader before %d do\n", running, all, most)
			return nil
		}
	}
	out, err := c.fleet.Wait(ctx, command)
	if err != nil {
		if ctx.Err() == nil && !errors.As(err, new(exit.UsageError)) && len(fleet.NodeErrors(err)) == 0 {
			_ = c.fleet.Logs(ctx, 5, false, c.stderr) // the reason may stand there
		}
		return err
	}
	_, _ = c.stdout.Write(out) // the nodes are ready even if nobody reads it
	return nil
}

func stop(ctx context.Context, c *call) error {
	if len(c.ids) == 0 {
		c.fleet = c.fleet.WithSpares()
	}
	c.fleet.Last = c.last
	results, err := c.fleet.Stop(ctx, c.timeout)
	for i, r := range results {
		id := c.fleet.Nodes[i].ID
		switch {
		case slices.ContainsFunc(fleet.NodeErrors(err), func(e *fleet.NodeError) bool { return e.Node == id }):
		case r.Killed:
			fmt.Fprintf(c.stdout, "%s stopped by SIGKILL: it had not ended after %v\n", inventory.Title(id), c.timeout)
		case r.WasRunning:
			fmt.Fprintf(c.stdout, "%s stopped\n", inventory.Title(id))
		case c.inv.MayStart(id) == nil:
			fmt.Fprintf(c.stdout, "%s not running\n", inventory.Title(id))
		}
	}
	if err == nil && len(c.ids) == 0 && !c.again {
		err = c.inv.End(c.kept)
	}
	return err
}

func status(ctx context.Context, c *call) error {
	all, err := c.fleet.Status(ctx)
	known := slices.DeleteFunc(slices.Clone(all), func(st wire.Status) bool { return st.State == "" })
	if c.current {
		var errs []error
		for _, st := range known {
			if st.Outdated != "" {
				errs = append(errs, &fleet.NodeError{Node: st.Node, Err: fmt.Errorf("it runs %s: %s starts the new one", st.Outdated, hint.Command("restart"))})
			}
		}
		return errors.Join(errs...)
	}
	if c.json {
		for i := range known {
			known[i].Argv = secret.Args(known[i].Argv)
		}
		enc := json.NewEncoder(c.stdout)
		enc.SetIndent("", "  ")
		if e := enc.Encode(known); e != nil {
			return e
		}
	} else if e := table(c.stdout, known); e != nil {
		return e
	} else if text := c.fleet.Everywhere().Stays(ctx); text != "" {
		fmt.Fprintln(c.stdout, text)
	}
	down := slices.DeleteFunc(all, func(st wire.Status) bool { return st.State == wire.Running })
	if err == nil && len(down) > 0 {
		err = fmt.Errorf("%d of %d nodes running", len(known)-len(down), len(known))
	}
	return err
}

func table(w io.Writer, sts []wire.Status) error {
	rows := render.Table{{"node", "host", "state", "pid", "up_s", "cpu_s", "rss_mib"}}
	for _, st := range sts {
		pid, up, cpu, rss := "-", "-", "-", "-"
		if st.PID != 0 {
			pid = strconv.Itoa(st.PID)
		}
		if st.Alive() {
			up = fmt.Sprintf("%.1f", st.UptimeS)
			cpu = fmt.Sprintf("%.2f", st.CPUS)
			rss = fmt.Sprintf("%.1f", float64(st.RSSBytes)/(1<<20))
		}
		who := inventory.Title(st.Node)
		if st.Node > 0 {
			who = strconv.Itoa(st.Node)
		}
		rows = append(rows, []string{who, st.Host, string(st.State), pid, up, cpu, rss})
	}
	return render.Write(w, "text", rows)
}

func sendSignal(ctx context.Context, c *call) error {
	sig, err := fleet.ParseSignal(c.args[0])
	if err != nil {
		return exit.UsageError{Err: err}
	}
	if c.pause == 0 {
		return c.fleet.Signal(ctx, sig)
	}
	if sig != syscall.SIGSTOP {
		return usagef("signal: -for applies only to STOP")
	}
	lengths, err := c.fleet.Pause(ctx, c.pause)
	for i, d := range lengths {
		if d > 0 {
			fmt.Fprintf(c.stdout, "%s was paused for %v\n", inventory.Title(c.fleet.Nodes[i].ID), d.Round(time.Microsecond))
		}
	}
	return err
}

func logs(ctx context.Context, c *call) error {
	return c.fleet.Logs(ctx, c.count, c.follow, c.stdout)
}
