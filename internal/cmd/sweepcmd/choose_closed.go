package sweepcmd

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/record"
	"raftrig/sweep/zone"
)

// answered holds closed-loop runs with 100 outstanding requests and equal settings.
type answered struct {
	// Rates are the throughputs of the VALID runs, in requests per second. INVALID runs
	// count only if there is no other.
	Rates   []float64 `json:"rates"`
	Invalid []float64 `json:"invalid,omitempty"`
	Conns   int       `json:"conns,omitempty"`
	// LeaderUS and FollowerUS are the CPU time per request in each VALID run.
	LeaderUS   []float64 `json:"leader_cpu_us,omitempty"`
	FollowerUS []float64 `json:"follower_cpu_us,omitempty"`
	// RemoteLeader is set if a run had its leader outside the client's zone.
	RemoteLeader bool `json:"remote_leader,omitempty"`
	// Unsupported says why the product cannot run with these settings.
	Unsupported string `json:"unsupported,omitempty"`
}

func (a *answered) add(run *record.Run) {
	a.Conns, a.RemoteLeader = run.Knobs.Conns, a.RemoteLeader || run.Cluster.RemoteLeader() != nil
	if !run.Verdict.Valid {
		a.Invalid = append(a.Invalid, run.Throughput())
		return
	}
	a.Rates = append(a.Rates, run.Throughput())
	if leader, follower, _, _, ok := run.Cost(); ok {
		a.LeaderUS, a.FollowerUS = append(a.LeaderUS, leader), append(a.FollowerUS, follower)
	}
}

const remoteLeader = ", leader in another zone"

func (a answered) runs() int { return len(a.Rates) + len(a.Invalid) }

// String formats the median and the range.
func (a answered) String() string {
	rates, note := a.Rates, ""
	if len(rates) == 0 {
		rates, note = a.Invalid, ", INVALID"
	} else if len(rates) < closedRuns && len(a.Invalid) > 0 {
		note = fmt.Sprintf(", %d of %d runs VALID", len(rates), a.runs())
	}
	if a.RemoteLeader {
		note += remoteLeader
	}
	switch {
	case a.Unsupported != "":
		return "n/a"
	case len(rates) == 0:
		return "-"
	case len(rates) == 1:
		return short(rates[0]) + "/s" + note
	}
	return fmt.Sprintf("%s/s (%s..%s%s)", short(zone.Median(rates)), short(slices.Min(rates)), short(slices.Max(rates)), note)
}

// cpu formats the median CPU time per request of the leader and of a follower.
func (a answered) cpu() string {
	if len(a.LeaderUS) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f, %.1f us", zone.Median(a.LeaderUS), zone.Median(a.FollowerUS))
}

// describe formats everything in a phrase.
func (a answered) describe() string {
	text := a.String()
	if a.Conns > 0 {
		text += " on " + connections(a.Conns)
	}
	if len(a.LeaderUS) > 0 {
		text += "; CPU per request (leader, follower) " + a.cpu()
	}
	if a.Unsupported != "" {
		text += ": " + a.Unsupported
	}
	return text
}

func connections(n int) string {
	if n == 1 {
		return "1 connection"
	}
	return fmt.Sprintf("%d connections", n)
}

// throughputResult holds one profile's closed-loop runs, with the log in memory and with
// fsync, on the client's usual connections and on one connection per request.
type throughputResult struct {
	Memory    answered `json:"memory,omitzero"`
	Synced    answered `json:"synced,omitzero"`
	Memory100 answered `json:"memory_100_conns,omitzero"`
	Synced100 answered `json:"synced_100_conns,omitzero"`
}

// of returns the runs with a kind's durability and client shape.
func (t *throughputResult) of(k kind) *answered {
	switch synced := k.durable == record.Synced; {
	case synced && k.spread:
		return &t.Synced100
	case synced:
		return &t.Synced
	case k.spread:
		return &t.Memory100
	}
	return &t.Memory
}

// class is what products must share to be ranked together.
type class struct {
	// Frontend is record.Common, or else record.Native. Library is set for a library behind
	// one of raftrig's servers, as opposed to a whole system.
	Frontend string `json:"frontend,omitempty"`
	Library  bool   `json:"library,omitempty"`
	// Conns and Size are the connections and the payload in bytes of a closed-loop run.
	Conns int `json:"conns,omitempty"`
	Size  int `json:"size,omitempty"`
}

// title names the class's table.
func (c class) title() string {
	name := "Whole systems, each with its own protocol"
	switch {
	case c.Frontend == "":
		return "Each with its own client protocol and connection count; not comparable"
	case c.Frontend == record.Common:
		name = "Libraries on the common front end"
	case c.Library:
		name = "Libraries on their native front end"
	}
	if c.Conns > 1 {
		name += ", " + connections(c.Conns)
	}
	if c.Size > 0 {
		name += fmt.Sprintf(", %d B", c.Size)
	}
	return name
}

// byClass splits rows into their tables, libraries first, and keeps their order within each.
func byClass[T any](rows []T, of func(T) class) [][]T {
	var tables [][]T
	for _, row := range rows {
		i := slices.IndexFunc(tables, func(t []T) bool { return of(t[0]).title() == of(row).title() })
		if i < 0 {
			i, tables = len(tables), append(tables, nil)
		}
		tables[i] = append(tables[i], row)
	}
	slices.SortStableFunc(tables, func(a, b []T) int { return cmp.Compare(of(a[0]).order(), of(b[0]).order()) })
	return tables
}

func (c class) order() int {
	switch {
	case c.Frontend == record.Common:
		return 0
	case c.Library:
		return 1
	case c.Frontend != "":
		return 2
	}
	return 3
}
