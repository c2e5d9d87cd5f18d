package test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
)

// doctor prints the reason for which a test skips, and root also learns what others lack.
func TestDoctorNamesWhatTestsLack(t *testing.T) {
	t.Parallel()
	out := newDryRoot(t, "").raftrig(0, "^  delay faults ", "doctor", "PRODUCTS=hashiraft")
	for _, why := range capability.Ordinary.Missing(capability.Root, capability.TUN, capability.FUSE, capability.Filter) {
		cause, _, _ := strings.Cut(why, ": ") // only raftrig's remedy can be an AppArmor profile
		matches(t, out, " "+regexp.QuoteMeta(cause))
	}
	own, _, _ := strings.Cut(out, "What an ordinary user also lacks:\n")
	if strings.Contains(own, "requires root") == (os.Geteuid() == 0) {
		t.Errorf("as user %d:\n%s", os.Geteuid(), out)
	}
}
