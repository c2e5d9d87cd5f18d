package raftrigcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/results/predict"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

// predictRate is the default RATE, as in compare.
const predictRate = "2000"

func (s *session) predict() error {
	q := predict.Question{Format: cmp.Or(s.value("FORMAT"), "text")}
	if q.Format == "csv" {
		return usagef("FORMAT=csv: predict writes text, md or json")
	}
	var err error
	if q.Point, err = s.point(); err != nil {
		return err
	}
	if names, _ := last(slices.Concat(s.file, s.given), "PRODUCTS"); len(typed.List(names)) > 0 {
		products, err := s.products()
		if err != nil {
			return err
		}
		for i, given := range typed.List(names) {
			q.Products = append(q.Products, predict.Product{Name: products[i].Name, Given: given})
		}
	}
	var fits []*predict.Fit
	if q.Source = s.value("RECORDS"); q.Source != "" {
		fits, err = s.refit(q.Source)
	} else {
		q.Source = "raftrig's published records"
		if fits, err = predict.Load(filepath.Join(s.Home, "figures", predict.File)); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	if err != nil {
		return err
	}
	return predict.Answer(record.Printable(s.ToResult().Stdout), fits, q)
}

// point reads the conditions as compare does: from the command line only, with the same default.
func (s *session) point() (predict.Point, error) {
	given := map[string]string{}
	for _, name := range []string{"CONDITIONS", "RTT", "SYNC_LATENCY"} {
		if given[name], _ = last(s.given, name); name != "CONDITIONS" && strings.Contains(given[name], ",") {
			return predict.Point{}, usagef("%s=%s: predict takes one value: give that of the leader's nearest quorum", name, given[name])
		}
	}
	if given["CONDITIONS"]+given["RTT"] == "" {
		given["CONDITIONS"] = comparePreset
	}
	c, err := conditions.Parse(func(name string) string { return given[name] }, 3)
	if err != nil {
		return predict.Point{}, rig.UsageError{Err: err}
	}
	rate, err := typed.Rate(cmp.Or(s.value("RATE"), predictRate))
	if err != nil {
		return predict.Point{}, usagef("RATE=%s: %v", s.value("RATE"), err)
	}
	return predict.Point{RTTMS: float64(c.RTT(1, 2)) / 1e6, SyncMS: float64(c.Sync(1)) / 1e6, Rate: float64(rate)}, nil
}

// refit fits the user's records: one path, or a list of paths.
func (s *session) refit(records string) ([]*predict.Fit, error) {
	paths := []string{s.path(records)}
	if _, err := os.Stat(paths[0]); err != nil {
		paths = nil
		for _, path := range typed.List(records) {
			paths = append(paths, s.path(path))
		}
	}
	runs, err := predict.Read(paths...)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, usagef("RECORDS: %v: give records, folders or *.tar.gz archives", err)
	} else if err != nil {
		return nil, fmt.Errorf("RECORDS: %w", err)
	}
	if n := len(runs.Unreadable); n > 0 {
		s.say("warning: files that are not records are ignored: %d, such as: %v", n, runs.Unreadable[0])
	}
	return runs.Fit(), nil
}
