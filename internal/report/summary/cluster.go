package summary

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results/profile"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// cluster in a few words: where, who leads, where the log is.
func cluster(r *record.Run) string {
	c := r.Cluster
	var parts []string
	if n := len(c.Nodes); n > 0 {
		part := plural.Count(n, "node")
		if where := hosts(c.Nodes); where != "" { // else it is not for others
			part += " on " + where
		}
		if n := len(c.NonVoters()); n > 0 {
			part += fmt.Sprintf(" (%d non-voting)", n)
		}
		parts = append(parts, part)
	}
	if r.Grouped() {
		parts = append(parts, groups(r))
	} else if c.LeaderBefore > 0 && c.TermBefore == 0 && !c.Foreign {
		parts = append(parts, fmt.Sprintf("leader node %d", c.LeaderBefore))
	} else if c.LeaderBefore > 0 {
		parts = append(parts, fmt.Sprintf("leader node %d term %d", c.LeaderBefore, c.TermBefore))
	}
	if s := servers(r); s != "" {
		parts = append(parts, s)
	}
	if c.Foreign {
		parts = append(parts, "existing cluster: "+known(c))
	}
	if c.Emulated {
		parts = append(parts, "emulated network")
	}
	return strings.Join(parts, ", ")
}

// known is what an existing cluster has reported about its storage.
func known(c record.Cluster) string {
	replicas, err := strconv.Atoi(c.Setting(record.Replicas))
	if err != nil && c.Versions != nil {
		return versions(c) + ", log and settings unknown"
	} else if err != nil {
		return "version, log and settings unknown"
	}
	text := fmt.Sprintf("%s, %s storage, %s persist mode", plural.Count(replicas, "replica"), c.Setting(record.Storage), c.Setting(record.PersistMode))
	if c.Versions == nil {
		text += ", version and other settings unknown"
	}
	return text
}

func versions(c record.Cluster) string {
	return strings.Join(slices.Sorted(maps.Values(c.Versions)), ", ")
}

// servers says in the words that all products share how they were set, and what the
// slowest of their disks does alone.
func servers(r *record.Run) string {
	c := r.Cluster
	var parts []string
	if c.Durable != "" {
		parts = append(parts, c.Durable)
	} else if c.Log != "" { // of a record from before there was a word
		parts = append(parts, c.Log)
	}
	if d := c.Disk(); d != nil {
		p99 := ""
		if d.P99US > 0 {
			p99 = fmt.Sprintf(", p99 %.0f", d.P99US)
		}
		parts = append(parts, fmt.Sprintf("fsync p50 %.0f us%s", d.P50US, p99))
	}
	id := (&record.Run{Cluster: c}).Identity()
	if t := id["server."+record.ElectionTimeout]; t != "" {
		parts = append(parts, "election timeout "+t)
	}
	parts = append(parts, r.Variations()...)
	if f := id.Frontend(); f != record.Native {
		parts = append(parts, f+" front end")
	}
	if id.Profile() != record.Tuned {
		parts = append(parts, profile.Name(c)+" profile")
	}
	return strings.Join(parts, ", ")
}

// hosts shortens consecutive IPv4 addresses: 127.0.0.11-13.
func hosts(nodes []record.Node) string {
	var names []string
	var last netip.Addr
	run := len(nodes) > 1
	for i, n := range nodes {
		h, _, err := net.SplitHostPort(n.Addr)
		if err != nil {
			h = n.Addr
		}
		names = append(names, h)
		ip, _ := netip.ParseAddr(h)
		run = run && ip.Is4() && (i == 0 || ip == last.Next() && ip.As4()[3] > 0)
		last = ip
	}
	if run {
		return fmt.Sprintf("%s-%d", names[0], last.As4()[3])
	}
	return strings.Join(slices.Compact(names), ", ") // one host may have them all
}
