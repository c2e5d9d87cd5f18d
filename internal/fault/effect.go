package fault

import (
	"errors"
	"fmt"
	"slices"
)

// CheckEffect returns an error for the first step that is certain to inject nothing in
// this cluster, at a load of rate requests per second. Such a step would only excuse the
// run's errors. The default script may have some: see IsDefault.
func (s Script) CheckEffect(c Cluster, rate int64) error {
	if len(s) > 0 && !s.OnlyWaits() && s.count(func(k Kind) bool { return k != Heal && k != Wait }) == 0 {
		return fmt.Errorf("%q: the script has no fault to heal: add one, such as '10s kill leader'", s[0].Text)
	}
	if s.IsDefault() {
		return nil
	}
	leaders, changed := []int{c.Leader}, false
	if c.Leader == 0 { // not known yet
		leaders = c.Members
	}
	for _, step := range s {
		var err error
		switch kind := step.Fault.Kind; {
		case kind == Spike:
			if step.RateFrom(rate) == rate {
				err = fmt.Errorf("the rate is already %d: use another factor or rate", rate)
			}
		case kind == Heal, kind == Wait:
		case changed || kind.ChangesMembers():
			changed = true // the members depend on the run from here on
		case step.zones == nil && step.namedZones() != nil: // its nodes are not known yet
			leaders = c.Members
		default:
			err, leaders = step.hitsNothing(c.Members, leaders), c.Members
		}
		if err != nil {
			return fmt.Errorf("%q would inject nothing: %w", step.Text, err)
		}
	}
	return nil
}

// OnlyWaits reports whether the script just sets the length of a run without faults.
func (s Script) OnlyWaits() bool { return len(s) == 1 && s[0].Fault.Kind == Wait }

// hitsNothing returns why the step has no target, whichever of these nodes leads.
func (s Step) hitsNothing(members, leaders []int) (err error) {
	for _, leader := range leaders {
		var f Fault
		if f, err = s.Resolve(members, nil, leader); err != nil {
			err = fmt.Errorf("%w: name other nodes", err)
		} else if f.Kind == Transfer && f.Nodes[0] == leader {
			err = errors.New("that node is already the leader: transfer to a follower")
		} else {
			return nil
		}
	}
	return err
}

// IsDefault reports whether s is DefaultScript, Quick, or a shorter one of older plans, less the kinds
// that a host or a durability rules out, and perhaps stretched. That script is for every product and
// cluster size, so its steps that do not apply to one are skipped.
func (s Script) IsDefault() bool {
	return (s.Has(Kill) || s.Has(Pause)) && slices.ContainsFunc([]string{DefaultScript, withoutDelay, EveryKind, quickScript, formerQuickScript}, func(text string) bool {
		all, _ := Parse(text, AnyNode)
		all = slices.DeleteFunc(all, func(x Step) bool { return !s.Has(x.Fault.Kind) })
		i := slices.IndexFunc(all, func(x Step) bool { return x.For > 2*usualElection }) // the first that is stretched
		return len(all) == len(s) && i >= 0 && all.Stretched(s[i].For/all[i].For*usualElection).String() == s.String()
	})
}
