package etcd

import (
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/results/signals"
)

func TestMembersAreNotScrapedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &system{discovered: true, observed: make([]observation, 7)}
		taken := map[time.Duration]bool{}
		for node := 1; node <= len(s.observed); node++ {
			began := time.Now()
			if s.observePage(signals.Closing(t.Context()), node, member{}); time.Since(began) > 0 {
				t.Errorf("node %d's last reading waits, although the window has closed", node)
			}
			s.observePage(t.Context(), node, member{})
			turn := time.Since(began)
			if taken[turn] || turn+pageWait >= time.Second {
				t.Errorf("node %d is scraped after %v, with another or too late for its reading", node, turn)
			}
			taken[turn] = true
		}
	})
}
