package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"raftrig/internal/cluster"
	"raftrig/internal/render"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// unknown stands for what a server does not report.
const unknown = "unknown"

func (c *command) status(ctx context.Context, args []string) error {
	asJSON := c.flags.Bool("json", false, "print JSON")
	cl, err := c.open(ctx, args)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	nodes := cl.Ask(ctx)
	out, format := c.stdout, "text"
	if *asJSON || c.result != nil {
		out, format = cmp.Or(c.result, c.stdout), "json"
	}
	err = render.Write(out, format, render.With(statusJSON(nodes), render.Document{statusTable(nodes), c.identity(nodes)}))
	if err := cmp.Or(err, cluster.FirstError(nodes)); err != nil {
		return err
	}
	if !cluster.HasLeader(nodes) {
		return errors.New(cmp.Or(cluster.Leaderless(nodes), "no node leads") + ": see the servers' logs")
	}
	return nil
}

func statusJSON(nodes []loadgen.NodeStatus) any {
	type node struct {
		loadgen.NodeStatus
		Err string `json:",omitempty"`
	}
	list := make([]node, len(nodes))
	for i, n := range nodes {
		n.Settings = secret.Settings(n.Settings)
		list[i].NodeStatus = n
		if n.Err != nil {
			list[i].Err = secret.Quoted(n.Err.Error())
		}
	}
	return list
}

func statusTable(nodes []loadgen.NodeStatus) render.Table {
	rows := render.Table{{"node", "address", "role", "leader", "term", "applied", "count", "digest", "version", "durable", "election timeout"}}
	for _, n := range nodes {
		if n.Err != nil {
			why := errors.Unwrap(n.Err) // without the node, which the row has
			if why == nil {
				why = n.Err
			}
			rows = append(rows, []string{fmt.Sprint(n.Node), n.Addr, secret.Quoted(why.Error())})
			continue
		}
		role := "follower"
		if n.Groups != nil {
			role = fmt.Sprintf("leads %d of %d groups", cluster.Led(nodes)[n.Node-1], len(n.Groups))
		} else if n.Leads {
			role = "leader"
		} else if n.Learner {
			role = "learner"
		}
		if n.Foreign {
			n.Count, n.Digest = 0, ""
		}
		// A server that describes its log or its state means it when it says 0.
		complete := !n.Foreign && n.Digest+n.Log != ""
		number := func(x uint64) string {
			if x == 0 && !complete {
				return unknown
			}
			return strconv.FormatUint(x, 10)
		}
		if !complete {
			n.Digest = unknown
		}
		rows = append(rows, []string{fmt.Sprint(n.Node), n.Addr, role, fmt.Sprint(n.Leader), number(n.Term), number(n.Applied), number(n.Count), n.Digest, cmp.Or(n.Version, unknown),
			cmp.Or(n.Durable, unknown), cmp.Or(n.Settings[record.ElectionTimeout], unknown)})
	}
	return rows
}

// identity names the servers' program and settings.
func (c *command) identity(nodes []loadgen.NodeStatus) (lines render.Lines) {
	id := (&record.Run{Cluster: c.target.Reported(nodes)}).Identity()
	delete(id, record.ExistingCluster) // it is no setting
	for _, x := range [][2]string{{"program", "program"}, {"settings", "server"}} {
		value := id.Column(x[1])
		if value == "" && loadgen.Foreign(nodes) != nil {
			value = unknown + ": an existing cluster"
		}
		if value != "" {
			lines = append(lines, x[0]+": "+value)
		}
	}
	return lines
}
