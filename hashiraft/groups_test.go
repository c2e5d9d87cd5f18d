package hashiraft

import (
	"testing"
	"time"

	"raftrig/gateway/gatewaytest"
)

func TestCommitTimeoutGrowsWithTheGroups(t *testing.T) {
	for _, c := range []struct {
		groups int
		flags  []string
		want   time.Duration
	}{
		{2, nil, 10 * time.Millisecond},
		{256, nil, 256 * time.Millisecond},
		{4096, nil, maxGroupCommitTimeout},
		{256, []string{"-commit-timeout", "10ms"}, 10 * time.Millisecond},
	} {
		var s settings
		gatewaytest.Options(t, s.program(), 1, nil, c.flags...)
		s.fitTo(c.groups)
		if reported := s.flags.Lookup(commitTimeoutFlag).Value.String(); s.commitTimeout != c.want || reported != c.want.String() {
			t.Errorf("%+v: %v, reported as %s", c, s.commitTimeout, reported)
		}
	}
}
