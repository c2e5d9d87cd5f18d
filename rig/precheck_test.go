package rig

import (
	"strings"
	"testing"

	"raftrig/internal/option"
)

// A search saves such a script for a violation that needs no fault.
func TestOnlyAnUntimedScriptMayJustWait(t *testing.T) {
	option.Groups() // which declares the knobs
	for untimed, accepted := range map[string]bool{"": false, "0": false, "1": true} {
		if err := PrecheckLoad(option.Set{}.With("FAULTS=1s wait", "UNTIMED="+untimed).For("faults")); (err == nil) != accepted {
			t.Errorf("UNTIMED=%s: %v", untimed, err)
		}
	}
}

func TestActiveGroupsNeedGroups(t *testing.T) {
	for line, accepted := range map[string]bool{
		"ab B=stock": false, "choose": false, "ab B=stock RAFT_GROUPS=2": true,
		"ab A=RAFT_GROUPS=4 B=RAFT_GROUPS=8": true, "sweep": true, "client": true, // these may find more
	} {
		words := strings.Fields(line + " ACTIVE_GROUPS=2")
		if err := PrecheckLoad(option.Set{}.With(words[1:]...).For(words[0])); (err == nil) != accepted {
			t.Errorf("%s: %v", line, err)
		}
	}
}
