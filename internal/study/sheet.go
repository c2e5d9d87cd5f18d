package study

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"raftrig/internal/option/spec"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/filelock"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// MaxRuns is the largest number of runs in a Schedule.
const MaxRuns = 10_000

// Schedule is a fixed list of runs, as the file NAME.plan stores it. Rates and repeats are
// shuffled together, so that a drift of the host spreads over all rates.
type Schedule struct {
	Product string  `json:"product"`
	Rates   []int64 `json:"rates"`
	Repeats int     `json:"repeats"`
	// Seed decides the order. 0 selects that of the stored plan, or else a new one.
	Seed  uint64   `json:"seed"`
	Knobs []string `json:"knobs"`
	// Settings are the plan's other options, such as the fleet. Older files lack them.
	Settings []string `json:"settings"`
	// Ended marks a plan that has reported its result with runs left, as after a safety violation.
	Ended bool `json:"ended,omitempty"`
}

// Slot is one run of a Schedule.
type Slot struct {
	Rate int64
	// Repeat counts from 1.
	Repeat int
	// Seed is that of its arrivals. It is unique, and identifies its record after a crash.
	Seed uint64
}

// Kind is the slot's Job.Kind.
func (s Slot) Kind() string {
	return fmt.Sprintf("rate %s, repeat %d", ladder.FormatRate(s.Rate), s.Repeat)
}

// Job returns the slot as the next of a subject's runs, of which there are that many in all.
func (s Slot) Job(subject *Subject, runs int) Job {
	progress := fmt.Sprintf("%s run %d of %d  ", subject.Name, len(subject.Results)+1, runs)
	load := spec.OpenLoop(s.Rate)
	load.Seed.Set(s.Seed)
	return Job{Kind: s.Kind(), Name: s.Kind(), Load: load, Progress: progress}
}

// Validate checks the rates and the repeats.
func (s Schedule) Validate() error {
	if len(s.Rates) == 0 {
		return errors.New("RATES is missing: give a list such as RATES=10k,25k,50k")
	}
	if s.Repeats < 1 || s.Repeats > MaxRuns/len(s.Rates) {
		return fmt.Errorf("REPEATS=%d: use 1 to %d", s.Repeats, MaxRuns/len(s.Rates))
	}
	return nil
}

// Slots returns the runs in their order.
func (s Schedule) Slots() []Slot {
	random := rand.New(rand.NewPCG(s.Seed, 0))
	var slots []Slot
	for repeat := 1; repeat <= s.Repeats; repeat++ {
		for _, rate := range s.Rates {
			slots = append(slots, Slot{Rate: rate, Repeat: repeat})
		}
	}
	random.Shuffle(len(slots), func(i, j int) { slots[i], slots[j] = slots[j], slots[i] })
	for i := range slots {
		slots[i].Seed = random.Uint64()>>32<<16 | uint64(i+1)
	}
	return slots
}

// options returns the whole schedule as NAME=value.
func (s Schedule) options() []string {
	rates := listing.JoinFunc(s.Rates, ",", ladder.FormatRate)
	own := []string{"PRODUCT=" + s.Product, "RATES=" + rates, fmt.Sprint("REPEATS=", s.Repeats), fmt.Sprint("SEED=", s.Seed)}
	return slices.Concat(own, s.Knobs, s.Settings)
}

// Sheet is the Log of one subject's Schedule. It has a row for each run in Dir/Name.csv,
// which is the plan's result and is never removed. A finished plan is renamed, so that the same
// command measures again.
type Sheet struct {
	Schedule
	Dir, Name string
	// NeedsRecords is set if a row alone is not a result.
	NeedsRecords bool
	// Replay is set for a finished part of an interrupted [Series]. The plan then reports the stored
	// runs, if their options and build are the current ones.
	Replay bool

	file *os.File
	left []Slot
}

// CSV returns the path of the rows.
func (s *Sheet) CSV() string { return filepath.Join(s.Dir, s.Name+".csv") }

// Chart returns the path of their chart.
func (s *Sheet) Chart() string { return filepath.Join(s.Dir, s.Name+".svg") }

// Left returns the runs that have no row yet, in order.
func (s *Sheet) Left() []Slot { return s.left }

// Begun returns the stored plan and its number of rows, if runs of it have been made and the command
// will resume it. It leaves reporting a bad file to open.
func (s *Sheet) Begun() (stored Schedule, rows int) {
	data, _ := textfile.Read(s.planPath(), maxPlanBytes)
	if !osfile.Exists(s.CSV()) || json.Unmarshal(data, &stored) != nil || s.startsOver(stored) {
		return Schedule{}, 0
	}
	if l, err := ladder.ReadFigures(s.CSV()); err == nil {
		rows = len(l.Rows)
	}
	return stored, rows
}

const maxPlanBytes = 1 << 20

func (s *Sheet) planPath() string { return filepath.Join(s.Dir, s.Name+".plan") }

func (s *Sheet) open(p *Plan, settings []string) (results []Result, err error) {
	if err := s.Validate(); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	s.Settings = append([]string{}, slices.DeleteFunc(settings, func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return slices.ContainsFunc(s.Knobs, func(k string) bool { return strings.HasPrefix(k, name+"=") })
	})...)
	stored, err := s.lock()
	defer func() {
		if err != nil {
			filelock.Close(s.file)
		}
	}()
	if err == nil && stored != nil && s.startsOver(*stored) {
		err = s.archive(p.Progress)
	} else if err == nil && stored != nil {
		s.Seed = cmp.Or(s.Seed, stored.Seed)
		results, err = s.resume(p, *stored)
	}
	if _, missing := os.Stat(s.CSV()); err != nil || missing == nil {
		return results, err
	}
	for s.Seed == 0 {
		s.Seed = rand.Uint64() >> 32 // short enough to type again
	}
	s.left = s.Slots()
	return nil, s.store()
}

// store writes NAME.plan.
func (s *Sheet) store() error {
	public := s.Schedule
	public.Knobs, public.Settings = sealed(s.Knobs), sealed(s.Settings)
	data, err := json.Marshal(public)
	if err = cmp.Or(err, s.file.Truncate(0)); err == nil {
		_, err = s.file.WriteAt(append(data, '\n'), 0)
	}
	return errors.Join(err, s.file.Sync())
}

// lock opens NAME.plan for this process alone, and returns its schedule, if it has one.
func (s *Sheet) lock() (*Schedule, error) {
	path := s.planPath()
	_, noRows := os.Stat(s.CSV())
	if info, err := os.Stat(path); noRows == nil && (err != nil || info.Size() == 0) {
		return nil, exit.Usagef("%s exists without its plan, %s, and was not changed: %s", s.CSV(), path, otherName)
	}
	err := os.MkdirAll(s.Dir, 0o755)
	if err == nil {
		s.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	}
	if err != nil {
		return nil, fmt.Errorf("OUT: %w", err)
	}
	if unix.Flock(int(s.file.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return nil, fmt.Errorf("%s is in use by another process: wait for it to finish", path)
	}
	data, err := textfile.ReadFrom(s.file, maxPlanBytes)
	if err == nil && len(data) == 0 {
		return nil, nil
	}
	stored := new(Schedule)
	if err = cmp.Or(err, json.Unmarshal(data, stored)); err == nil && (stored.Validate() != nil || stored.Seed == 0) {
		err = errors.New("it needs rates, repeats and a seed")
	}
	if err != nil {
		return nil, exit.Usagef("%s is not a plan (%v), and was not changed: %s", path, err, otherName)
	}
	return stored, nil
}

// resume returns the stored plan's runs. Only a plan that has made a run must be the same.
func (s *Sheet) resume(p *Plan, stored Schedule) ([]Result, error) {
	var rows []ladder.Row
	if _, err := os.Stat(s.CSV()); !errors.Is(err, fs.ErrNotExist) {
		l, err := ladder.ReadFigures(s.CSV())
		if err != nil {
			return nil, err
		}
		rows = l.Rows
	}
	s.left = stored.Slots()
	var results []Result
	var lost []int
	for _, row := range rows {
		slot := Slot{Rate: row.Offered, Repeat: row.Repeat}
		if s.index(slot.Kind()) < 0 {
			return nil, exit.Usagef("%s:%d: %s is not in this plan or appears twice; the file was not changed: %s", row.File, row.Line, slot.Kind(), otherName)
		}
		row.Record = row.RecordPath()
		run, err := record.Read(row.Record)
		r := Result{Result: engine.Result{Run: run, Row: row}, Subject: p.Subjects[0], Kind: slot.Kind()}
		if err != nil && s.NeedsRecords && Violation(r.Result) == nil {
			if err := p.repeat(err); err != nil {
				return nil, err
			}
			lost = append(lost, row.Line)
			continue
		}
		s.done(r.Kind)
		results = append(results, r)
	}
	unlisted, err := s.unlisted(stored.Product, p.Subjects[0])
	if err != nil || rows == nil && unlisted == nil {
		return nil, err
	}
	if stored.Settings == nil {
		stored.Settings = s.Settings
		noteOlder(p.Progress, s.file.Name())
	}
	if d := differences(s.Product, stored.options(), s.options(), p.Progress); d != "" {
		return nil, otherPlan(s.file.Name(), d)
	}
	if err := s.remove(lost, len(rows)); err != nil {
		return nil, err
	}
	for _, r := range unlisted {
		if err := s.add(r); err != nil {
			return nil, err
		}
	}
	return append(results, unlisted...), nil
}

// unlisted finds runs that finished, but got no row because the command was killed.
func (s *Sheet) unlisted(product string, subject *Subject) (results []Result, err error) {
	began, err := s.file.Stat()
	if err != nil {
		return nil, err
	}
	files, err := os.ReadDir(s.Dir)
	slots := slices.Clone(s.left)
	for _, file := range files {
		info, _ := file.Info()
		name := file.Name()
		if len(slots) == 0 || info == nil || info.ModTime().Before(began.ModTime()) ||
			!strings.Contains(name, "-open-") || !strings.HasSuffix(name, ".json") || strings.HasSuffix(name, ".partial.json") {
			continue
		}
		path := filepath.Join(s.Dir, name)
		run, err := record.Read(path)
		if err != nil || run.Product != product {
			continue
		}
		row := ladder.FromRun(run)
		row.Record = path
		if i := slices.IndexFunc(slots, func(x Slot) bool { return x.Seed == run.Knobs.Seed && x.Rate == row.Offered }); i >= 0 && !row.Interrupted() && !s.listed(files, name) {
			results = append(results, Result{Result: engine.Result{Run: run, Row: row}, Subject: subject, Kind: slots[i].Kind()})
			slots = slices.Delete(slots, i, i+1)
		}
	}
	return results, err
}

// listed reports whether a record has a row in a sheet, such as that of another plan with
// the same seed.
func (s *Sheet) listed(files []fs.DirEntry, name string) bool {
	return slices.ContainsFunc(files, func(file fs.DirEntry) bool {
		other, ok := strings.CutSuffix(file.Name(), ".plan")
		if !ok {
			return false
		}
		rows, _ := textfile.Read(filepath.Join(s.Dir, other+".csv"), 64<<20) // without rows it lists nothing
		return bytes.Contains(rows, []byte(name))
	})
}

// remove deletes lines of the CSV file, which has that many rows, so that their runs are
// made again.
func (s *Sheet) remove(lines []int, rows int) error {
	switch len(lines) {
	case 0:
		return nil
	case rows:
		return os.Remove(s.CSV())
	}
	data, err := os.ReadFile(s.CSV())
	if err != nil {
		return err
	}
	var kept []byte
	for i, line := range slices.Collect(bytes.Lines(data)) {
		if !slices.Contains(lines, i+1) {
			kept = append(kept, line...)
		}
	}
	return record.WriteFile(s.CSV(), kept)
}

func (s *Sheet) index(kind string) int {
	return slices.IndexFunc(s.left, func(x Slot) bool { return x.Kind() == kind })
}

func (s *Sheet) done(kind string) { s.left = slices.Delete(s.left, s.index(kind), s.index(kind)+1) }

func (s *Sheet) add(r Result) error {
	row := r.Row
	row.Repeat, row.Record = s.left[s.index(r.Kind)].Repeat, filepath.Base(row.Record)
	err := ladder.Append(s.CSV(), row)
	if err == nil {
		s.done(r.Kind)
	}
	return err
}

func (s *Sheet) path() string { return s.CSV() }

func (s *Sheet) close(reported, unfinished bool) (err error) {
	if s.Ended = reported && !unfinished && len(s.left) > 0; s.Ended {
		err = s.store()
	}
	return errors.Join(err, filelock.Close(s.file))
}
