package raftrigcmd

import (
	"slices"
	"strings"
)

// operationsFlags are pairs of a flag of sweep operations and its option. All other options
// of the command line go on to the servers and the runs.
var operationsFlags = []string{"state", "STATE", "size", "SIZE", "rate", "RATE", "only", "ONLY", "name", "NAME", "format", "FORMAT", "pause", "PAUSE", "settle", "SETTLE", "figures", "FIGURES"}

func (s *session) operations() error {
	names, err := s.productNames()
	if err != nil {
		return err
	}
	json, err := s.switches("json", "JSON")
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"operations", "-products", strings.Join(names, " ")}, s.flags(operationsFlags...))
	if json != nil {
		args = append(args, "-format", "json")
	}
	if err := s.Build(s.ctx, s.Streams, "sweep"); err != nil {
		return err
	}
	return s.Exec(s.ctx, s.Streams, nil, "sweep", slices.Concat(args, []string{"--"}, s.compared(append([]string{"PRODUCTS", "JSON"}, operationsFlags...)))...)
}
