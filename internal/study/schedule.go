package study

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/sweep/ladder"
)

// MaxRuns is the largest number of runs in a Schedule.
const MaxRuns = 10_000

// Schedule is a number of open-loop runs at each of some rates. Rates and repeats are shuffled together,
// so that a drift of the host spreads over all rates.
type Schedule struct {
	Rates   []int64 `json:"rates"`
	Repeats int     `json:"repeats"`
	// Seed decides the order of the runs, and the seeds of their arrivals.
	Seed uint64 `json:"seed"`
}

// Slot is one run of a Schedule.
type Slot struct {
	Rate int64
	// Repeat counts from 1.
	Repeat int
	// Seed is that of the run's arrivals. No other slot has the same.
	Seed uint64
}

// Validate checks the rates and the repeats.
func (s Schedule) Validate() error {
	if len(s.Rates) == 0 {
		return option.About(option.RATES, errors.New("RATES is missing: give a list such as RATES=10k,25k,50k"))
	}
	if s.Repeats < 1 || s.Repeats > MaxRuns/len(s.Rates) {
		return option.About(option.REPEATS, fmt.Errorf("REPEATS=%d: use 1 to %d", s.Repeats, MaxRuns/len(s.Rates)))
	}
	return nil
}

// Runs returns the number of slots.
func (s Schedule) Runs() int { return len(s.Rates) * s.Repeats }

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
		// The low 16 bits hold the position, which makes the seed unique.
		slots[i].Seed = random.Uint64()>>32<<16 | uint64(i+1)
	}
	return slots
}

// Kind is the slot's Job.Kind.
func (s Slot) Kind() string {
	return fmt.Sprintf("rate %s, repeat %d", ladder.FormatRate(s.Rate), s.Repeat)
}

// Cells returns the slots as the runs of a subject.
func (s Schedule) Cells(subject *Subject) []Cell {
	slots := s.Slots()
	cells := make([]Cell, len(slots))
	for i, slot := range slots {
		job := Job{Kind: slot.Kind(), Name: slot.Kind(), Progress: fmt.Sprintf("%s run %d of %d  ", subject.Name, i+1, len(slots))}
		job.Load = spec.OpenLoop(slot.Rate)
		job.Load.Seed.Set(slot.Seed)
		cells[i] = Cell{Job: job}
	}
	return cells
}
