package describe

import (
	"slices"
	"strings"
	"testing"
)

// As arguments of the sidecar, the second command would be ignored, and clients would start too early.
func TestSidecarWaitsWithItsSecondCommand(t *testing.T) {
	for line, want := range map[string][2]string{"driver --dir x -- wait x.log": {"driver --dir x", "wait x.log"}, "driver": {"driver", ""}} {
		s := sidecarOf("driver", strings.Fields(line), nil)
		if !slices.Equal(s.Command, strings.Fields(want[0])) || !slices.Equal(s.Ready, strings.Fields(want[1])) {
			t.Errorf("%s: got %q and %q, want %q", line, s.Command, s.Ready, want)
		}
	}
}
