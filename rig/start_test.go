package rig

import (
	"strings"
	"testing"

	"raftrig/internal/option"
)

func TestStartOutwaitsTheElectionTimeout(t *testing.T) {
	for timeout, want := range map[string]string{"2s": "usual", "10s": "-wait 1m0s", "60s": "-wait 6m0s"} {
		options := option.Set{}.With("ELECTION_TIMEOUT=" + timeout).For("up")
		if got := strings.Join(electionWait(options, "usual"), " "); got != want {
			t.Errorf("ELECTION_TIMEOUT=%s: %q, want %q", timeout, got, want)
		}
	}
}
