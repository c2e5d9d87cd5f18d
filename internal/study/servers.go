package study

import (
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/record"
)

// identity is that of the subject's first run, or nil.
func (s *Subject) identity() record.Identity {
	if len(s.Results) == 0 {
		return nil
	}
	return s.Results[0].Row.Settings
}

// Version returns what the subject's servers reported, or "" if it has no run.
func (s *Subject) Version() string { return s.identity()["version"] }

// Servers names the subjects' servers, the size of their clusters and any unusual load, with any caveat about their disks.
func Servers(subjects ...*Subject) render.Lines {
	lines := []string{serversLine(results.Map(subjects, (*Subject).Version)), nodesLine(subjects), loadLine(subjects), syncLine(subjects)}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// Voters returns the size of the subject's cluster, or 0 if it has no run.
func (s *Subject) Voters() int { return votersOf(s.identity()) }

// votersOf reads the setting "nodes", which begins with their number.
func votersOf(id record.Identity) int {
	count, _, _ := strings.Cut(id["nodes"], " ")
	n, _ := strconv.Atoi(count)
	return n
}

func nodesLine(subjects []*Subject) string {
	var sizes, named []string
	for _, s := range subjects {
		if s.Voters() > 0 {
			size := s.identity()["nodes"]
			// A comparison of several counts has them in its tables.
			groups := slices.Compact(results.Map(s.Results, func(r Result) string { return results.RaftGroups(r.Row.Settings) }))
			if len(groups) == 1 && groups[0] != "" {
				size += ", with " + groups[0]
			}
			sizes, named = append(sizes, size), append(named, s.Name+" "+size)
		}
	}
	switch len(slices.Compact(sizes)) {
	case 0:
		return ""
	case 1:
		return "nodes: " + sizes[0]
	}
	return "nodes: " + strings.Join(named, "; ")
}

// loadLine has the options that a subject's open loops without faults share, or else all its runs. A
// closed loop has no arrivals, and a fault script adds reads.
func loadLine(subjects []*Subject) string {
	var options []string
	for _, s := range subjects {
		runs := Records(results.Where(s.Results, func(r Result) bool { return r.Run != nil }))
		steady := results.Where(runs, func(r *record.Run) bool { return r.Knobs.Mode == record.OpenLoop && r.Script == "" })
		if len(steady) > 0 {
			runs = steady
		}
		options = append(options, sharedLoad(runs)...)
	}
	if options == nil {
		return ""
	}
	return "load: " + strings.Join(results.Distinct(options, strings.Clone), " ")
}

func sharedLoad(runs []*record.Run) (shared []string) {
	for i, r := range runs {
		own := r.LoadOptions(option.RAFT_GROUPS.String(), option.ACTIVE_GROUPS.String()) // nodesLine has these
		if i == 0 {
			shared = own
		}
		shared = results.Where(shared, func(o string) bool { return slices.Contains(own, o) })
	}
	return shared
}

func serversLine(versions []string) string {
	versions = slices.Compact(slices.DeleteFunc(versions, func(v string) bool { return v == "" }))
	label := "server: "
	if len(versions) == 0 {
		return ""
	} else if len(versions) > 1 {
		label = "servers: "
	}
	return label + strings.Join(strings.Fields(strings.Join(versions, "; ")), " ")
}

// syncLine keeps runs whose logs were in memory from passing for runs on a disk.
func syncLine(subjects []*Subject) string {
	for _, s := range subjects {
		for _, r := range s.Results {
			if r.Run != nil && r.Cluster.SyncsInMemory {
				return "note: " + r.Cluster.SyncNote()
			}
		}
	}
	return ""
}
