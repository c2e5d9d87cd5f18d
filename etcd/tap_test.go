package etcd

import (
	"testing"
	"time"

	"raftrig/etcd/internal/guarantees"
)

// A full ring must not look like lost events, nor hide those that are lost afterwards.
func TestTapOverflow(t *testing.T) {
	for _, lost := range []int64{0, 83} {
		c := guarantees.New(func() time.Duration { return 0 })
		tap := &tap{ring: make([]sighting, 15), checker: c}
		tap.watching(1, 1)
		for r := int64(1); r <= 100; r++ {
			key := appendPod(nil, uint64(r))
			if tap.acked(key, 7, r); r != lost {
				tap.delivered(r, []laneEvent{{key: key, number: 7, revision: r}})
			}
			if r%20 == 0 {
				tap.drain()
			}
		}
		if _, got := c.Result(nil); (len(got) > 0) != (lost > 0) || tap.dropped.Load() == 0 {
			t.Errorf("revision %d lost, %d sightings dropped: %+v", lost, tap.dropped.Load(), got)
		}
	}
}

func TestTapDoesNotAlloc(t *testing.T) {
	tap, events := newTap(nil), []laneEvent{{key: []byte(eventPrefix + "18446744073709551615"), revision: 1}}
	if n := testing.AllocsPerRun(100, func() { tap.acked(events[0].key, 1, 1); tap.delivered(1, events) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
