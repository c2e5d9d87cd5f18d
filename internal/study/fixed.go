package study

import (
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
)

// Fix gives settings to all runs of the subjects that the command opens afterwards. They replace the user's.
func (c *Command) Fix(run spec.Run) { c.Knobs = fixed(c.Knobs, run) }

// Fix gives settings to all of the subject's runs. They replace the user's.
func (s *Subject) Fix(run spec.Run) {
	s.Knobs = fixed(s.Knobs, run)
	s.Engine.Knobs = s.Knobs
}

// fixed returns a copy of the knobs with the run's options.
func fixed(knobs []string, run spec.Run) []string {
	for _, v := range run.Vars(option.Set{}.With(knobs...)) {
		knobs = append(Without(knobs, option.Named(v.Name)), v.String())
	}
	return knobs
}

// Without returns a copy of the knobs that lacks an option.
func Without(knobs []string, k option.Key) []string {
	return slices.DeleteFunc(slices.Clone(knobs), func(knob string) bool {
		v, _ := option.ParseVar(knob)
		return v.Name == k.String()
	})
}
