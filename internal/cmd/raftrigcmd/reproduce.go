package raftrigcmd

import (
	"path/filepath"
	"slices"
	"strings"
)

// reproduceFlags are pairs of a flag of sweep reproduce and its option. All other options of
// the command line go on to the servers and the runs.
var reproduceFlags = []string{"scale", "SCALE", "points", "POINTS", "only", "ONLY", "name", "NAME", "format", "FORMAT", "pause", "PAUSE", "settle", "SETTLE"}

func (s *session) reproduce() error {
	quick, err := s.switches("quick", "QUICK")
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"reproduce", "-published", filepath.Join(s.Home, "sweep/published")}, quick, s.flags(reproduceFlags...))
	if names, _ := last(slices.Concat(s.file, s.given), "PRODUCTS"); names != "" {
		args = append(args, "-products", strings.ReplaceAll(names, ",", " "))
	}
	if err := s.Build(s.ctx, s.Streams, "sweep"); err != nil {
		return err
	}
	return s.Exec(s.ctx, s.Streams, nil, "sweep", slices.Concat(args, []string{"--"}, s.options(append([]string{"PRODUCTS", "QUICK"}, reproduceFlags...)...))...)
}
