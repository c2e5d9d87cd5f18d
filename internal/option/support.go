package option

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/about"
	"raftrig/record"
)

// Requirement is what an option needs of a product, unless it has its default value.
type Requirement struct {
	// Unmet says why a product cannot take a value together with the other options, and what to do.
	// It returns "" if the product can.
	Unmet func(c catalog.Capabilities, value string, others Set) string
	// Impossible reports whether no other option would help. It may be nil.
	Impossible func(c catalog.Capabilities, value string) bool
}

// Refusal is a case in which an option is refused, unless it has its default value.
type Refusal struct {
	// Commands refuse it, or with Existing, every command on an existing cluster.
	Commands []string
	Existing bool
	// Unless, if it is on, lifts the refusal.
	Unless BoolKey
	// Why has the reason and the remedy. COMMAND in it stands for the command.
	Why string
}

// ofPublished are the commands that make, repeat or extrapolate the published figures.
var ofPublished = on("figures", "recheck", "predict")

// InEffect reports whether an option has a valid value other than its default.
func (s Set) InEffect(o *Option) bool {
	v := s.Get(Named(o.Name))
	return v.Value != "" && v.Err == nil && !o.isDefault(v.Value)
}

func (o *Option) isDefault(value string) bool {
	if o.Group == Load && IsKnob(o.Name) {
		return readKnob(o.Name, value).isDefault
	}
	parsed, _ := o.Parse(value) // a value with an error differs from the default
	usual, _ := o.Parse(o.Default)
	return parsed == usual
}

// Unsupported says why a product cannot run with the options and what to do, or returns "". If any
// groups are given, it considers only their options.
func (s Set) Unsupported(c catalog.Capabilities, only ...*Group) string {
	for o := range rows {
		if o.Requires == nil || only != nil && !slices.Contains(only, o.Group) || !s.InEffect(o) {
			continue
		}
		if why := o.Requires.Unmet(c, s.ByName(o.Name), s); why != "" {
			return why
		}
	}
	return ""
}

// RulesOut returns an option of the set's command that a product cannot take with any settings, or nil.
func (s Set) RulesOut(c catalog.Capabilities) *Option {
	for o := range rows {
		if r := o.Requires; r != nil && r.Impossible != nil && o.AppliesTo(s.command) && s.InEffect(o) && r.Impossible(c, s.ByName(o.Name)) {
			return o
		}
	}
	return nil
}

// CheckRefusals returns an error for the first option that the set's command refuses, wherever it was set.
func (s Set) CheckRefusals() error {
	if err := checkGroupCounts(s); err != nil {
		return err
	}
	for o := range rows {
		for _, r := range o.refusals() {
			if s.meets(o, r) && s.InEffect(o) {
				return about.Option(o.Name, fmt.Errorf("%s: %s", o.Name, strings.ReplaceAll(r.Why, "COMMAND", s.command)))
			}
		}
	}
	return nil
}

// refusals adds the one that holds for every variation, so that no row can forget it.
func (o *Option) refusals() []Refusal {
	if o.Scope&record.Variation == 0 {
		return o.Refusals
	}
	why := "COMMAND is about the published figures, which were measured without it: omit " + o.Name + ", or use compare"
	return append(slices.Clone(o.Refusals), Refusal{Commands: ofPublished, Why: why})
}

// meets reports whether the set is the case that a refusal of an option describes.
func (s Set) meets(o *Option, r Refusal) bool {
	if r.Existing { // a server option describes the cluster, whichever command uses that
		return s.Has(ENDPOINTS) && (o.Group == Server || o.AppliesTo(s.command))
	}
	return slices.Contains(r.Commands, s.command) && (r.Unless == BoolKey{} || !s.On(r.Unless))
}
