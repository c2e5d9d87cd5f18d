package overview

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"raftrig/internal/render"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// series is a signal. A figure that it has too few readings for is NaN.
type series record.Signal

func find(r *record.Run, name string, node, peer int) series {
	for _, s := range cmp.Or(r.Observed, new(record.Observed)).Signals {
		if s.Name == name && s.Node == node && s.Peer == peer {
			return series(s)
		}
	}
	return series{}
}

func (s series) last() float64 {
	if len(s.Values) == 0 {
		return math.NaN()
	}
	return s.Values[len(s.Values)-1]
}

func (s series) rate() float64 {
	if len(s.Values) < 2 {
		return math.NaN()
	}
	return (s.last() - s.Values[0]) / (s.AtS[len(s.AtS)-1] - s.AtS[0])
}

const unknown = "-"

func figure(format string, x float64) string {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return unknown
	}
	return fmt.Sprintf(format, x)
}

func milliseconds(s float64) string {
	if s < 0.01 {
		return figure("%.2f ms", 1e3*s)
	}
	return figure("%.0f ms", 1e3*s)
}

// table has a row per node, and omits the columns that no node has a figure for.
func table(r *record.Run) render.Table {
	rows := [][]string{{"node", "name", "address", "role", "sync", "apply", "to leader", "CPU", "memory"}}
	for _, n := range r.Cluster.Nodes {
		of := func(name string) series { return find(r, name, n.ID, 0) }
		rows = append(rows, []string{
			strconv.Itoa(n.ID), cmp.Or(fmt.Sprintf("%.30s", oneLine(n.Settings["server_name"])), unknown), cmp.Or(fmt.Sprintf("%.47s", oneLine(n.Addr)), unknown), role(r, n),
			milliseconds(of(signals.SyncTime).rate() / of(signals.Syncs).rate()),
			milliseconds(of(signals.ApplyTime).rate() / of(signals.Applies).rate()),
			toLeader(r, n.ID),
			figure("%.2f cores", of(signals.CPUTime).rate()), figure("%.0f MiB", of(signals.MemoryBytes).last()/(1<<20)),
		})
	}
	for column := len(rows[0]) - 1; column > 0; column-- {
		if !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[column] != unknown }) {
			for i, row := range rows {
				rows[i] = slices.Delete(row, column, column+1)
			}
		}
	}
	return rows
}

func toLeader(r *record.Run, node int) string {
	if r.Cluster.LeaderAfter == 0 { // which would be the client
		return unknown
	}
	text := milliseconds(find(r, signals.MinRTT, r.Cluster.LeaderAfter, node).last())
	if text != unknown && find(r, signals.RTT, r.Cluster.LeaderAfter, node).Values == nil {
		return "~" + text // the server's estimate, not the kernel's
	}
	return text
}

// role is as of the window's end.
func role(r *record.Run, n record.Node) string {
	switch up := find(r, signals.Up, n.ID, 0).last(); {
	case n.ID == r.Cluster.LeaderAfter:
		return "leader"
	case up == 0 || up != 1 && n.Err != "":
		return "no answer"
	case math.IsNaN(up) && interval(r) > 0:
		return unknown
	case n.NonVoter:
		return "non-voter"
	}
	return "follower"
}
