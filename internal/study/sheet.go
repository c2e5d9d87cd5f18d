package study

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Sheet is the lasting output of a plan that makes one subject's [Schedule]: NAME.csv has a row for each
// run, and NAME.plan says what was asked for. Both follow from the plan's journal.
type Sheet struct {
	Schedule
	// Knobs are the options of all runs, as NAME=value.
	Knobs []string
	// RowsSuffice means that a row is a whole result, so a run counts although its record is gone.
	RowsSuffice bool

	product string
	// stem is the path of its files without their suffixes.
	stem    string
	journal *Journal
	// repeatOf has the Slot.Repeat of each kind of run.
	repeatOf map[string]int
}

// sheetPlan is the file NAME.plan, from which the report page takes the command that repeats a sweep.
type sheetPlan struct {
	Product string `json:"product"`
	Schedule
	Knobs []string `json:"knobs"`
	// Settings are the plan's other options, such as the fleet.
	Settings []string `json:"settings"`
}

const maxPlanBytes = 1 << 20

// newSheet returns that of the command's subject. A schedule without a seed gets the one of the plan that
// the command resumes, or else a new one.
func (c *Command) newSheet(s *Subject, schedule Schedule) (*Sheet, error) {
	if err := schedule.Validate(); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	stem := filepath.Join(s.Engine.Out, c.Name())
	sheet := &Sheet{
		Schedule: schedule, Knobs: s.Knobs, product: s.Product, stem: stem, repeatOf: map[string]int{},
		journal: &Journal{Path: stem + ".csv.journal", output: stem + ".csv", replay: c.Options.On(option.RAFTRIG_REPLAY)},
	}
	if stored, _ := sheet.begun(); sheet.Seed == 0 {
		sheet.Seed, _ = strconv.ParseUint(option.Set{}.With(stored...).Text(option.SEED), 10, 64)
	}
	for sheet.Seed == 0 {
		sheet.Seed = rand.Uint64() >> 32 // short enough to type again
	}
	for _, slot := range sheet.Slots() {
		sheet.repeatOf[slot.Kind()] = slot.Repeat
	}
	return sheet, nil
}

// Name is that of the sheet's files, without their suffixes.
func (s *Sheet) Name() string { return filepath.Base(s.stem) }

// CSV returns the path of the rows.
func (s *Sheet) CSV() string { return s.stem + ".csv" }

// Chart returns the path of their chart.
func (s *Sheet) Chart() string { return s.stem + ".svg" }

func (s *Sheet) planPath() string { return s.stem + ".plan" }

// RunsDone returns the number of runs that the command would resume from.
func (s *Sheet) RunsDone() int {
	_, runs := s.begun()
	return runs
}

// begun returns the settings and the number of runs of the plan that the command would resume. It changes no file.
func (s *Sheet) begun() (settings []string, runs int) {
	stored := peekLog[journalEntry](s.journal.Path)
	if settings, ok := s.journal.resumable(stored); ok {
		return settings, len(stored.entries)
	}
	return nil, 0
}

// settings returns what a resumed plan must keep: the schedule, the knobs, and the other settings.
func (s *Sheet) settings(others []string) []string {
	rates := listing.JoinFunc(s.Rates, ",", ladder.FormatRate)
	schedule := Settings("PRODUCT", s.product, option.RATES, rates, option.REPEATS, s.Repeats, option.SEED, s.Seed)
	return slices.Concat(schedule, s.Knobs, s.withoutKnobs(others))
}

func (s *Sheet) withoutKnobs(settings []string) []string {
	return slices.DeleteFunc(append([]string{}, settings...), func(setting string) bool { return hasSetting(s.Knobs, setting) })
}

// hasSetting reports whether any of the settings has the same name as that one.
func hasSetting(settings []string, setting string) bool {
	name, _, _ := strings.Cut(setting, "=")
	return slices.ContainsFunc(settings, func(other string) bool { return strings.HasPrefix(other, name+"=") })
}

// start begins a new plan. The files of an earlier one get the first free name NAME.N, and its records
// stay where its rows expect them. Files that no plan has written are refused.
func (s *Sheet) start(settings []string, notes io.Writer) error {
	earlier, err := s.earlierPlan()
	if err != nil {
		return err
	}
	if exists(s.CSV()) {
		if earlier == nil {
			return exit.Usagef("%s exists without its plan, %s, and was not changed: %s", s.CSV(), s.planPath(), otherName)
		}
		if err := s.archive(earlier, notes); err != nil {
			return err
		}
	}
	data, err := json.Marshal(sheetPlan{s.product, s.Schedule, sealed(s.Knobs), sealed(s.withoutKnobs(settings))})
	if err != nil {
		return err
	}
	return record.WriteFile(s.planPath(), append(data, '\n'))
}

// earlierPlan returns the contents of NAME.plan, or nil if it has none.
func (s *Sheet) earlierPlan() ([]byte, error) {
	data, err := textfile.Read(s.planPath(), maxPlanBytes)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(data) == 0 {
		return nil, nil
	}
	var plan sheetPlan
	if err == nil {
		err = json.Unmarshal(data, &plan)
	}
	if err == nil && (plan.Validate() != nil || plan.Seed == 0) {
		err = errors.New("it needs rates, repeats and a seed")
	}
	if err != nil {
		return nil, exit.Usagef("%s is not a plan (%v), and was not changed: %s", s.planPath(), err, otherName)
	}
	return data, nil
}

func (s *Sheet) archive(plan []byte, notes io.Writer) error {
	stem := freeName(s.stem, ".plan", ".csv", ".svg")
	if err := record.WriteFile(stem+".plan", plan); err != nil {
		return err
	}
	if err := os.Rename(s.CSV(), stem+".csv"); err != nil {
		return err
	}
	fmt.Fprintf(notes, "note: the earlier results are now in %s.csv\n", stem)
	if owned.Chart.At(s.Chart()) {
		return os.Rename(s.Chart(), stem+".svg")
	}
	return nil
}

// add appends the row of a run.
func (s *Sheet) add(r Result) error { return ladder.Append(s.CSV(), s.row(r)) }

func (s *Sheet) row(r Result) ladder.Row {
	row := r.Row
	row.Repeat, row.Record = s.repeatOf[r.Kind], filepath.Base(row.Record)
	return row
}
