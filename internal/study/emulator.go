package study

import (
	"slices"

	"raftrig/internal/system/exit"
	"raftrig/record"
)

// checkEmulator refuses to add runs to stored ones that an earlier model of the emulator has made. Equal
// conditions then had another effect. A plan that has all of its runs can still report them.
func (p *Plan) checkEmulator() error {
	for _, s := range p.Subjects {
		if slices.ContainsFunc(s.Results, byEarlierEmulator) {
			return exit.Usagef("%s has runs of another build of the emulator, which cannot be combined with new ones: to start over, %s", p.Log.path(), otherName)
		}
	}
	return nil
}

// byEarlierEmulator ignores a netns fleet, which has no conditions of its own and no model.
func byEarlierEmulator(r Result) bool {
	return r.Run != nil && r.Emulation != nil && r.Conditions != nil && r.Conditions.Model != record.EmulatorModel && r.Conditions.Zones == 0
}
