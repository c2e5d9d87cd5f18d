package loadgen

import "testing"

// waitSpy notes how a pacer waits.
type waitSpy struct {
	Client
	replies     int
	parkedUntil int64 // 0 after a poll
}

func (w *waitSpy) Poll() int            { return w.replies }
func (w *waitSpy) Wait(until int64) int { w.parkedUntil = until; return w.replies }

func TestPacerParksUntilTheFirstDeadline(t *testing.T) {
	const now = second
	parking := pacing{park: true, spinMargin: 40}
	for _, x := range []struct {
		name                string
		pacing              pacing
		until, wakeBy, want int64
	}{
		{"spinning", pacing{}, now + 1000, never, 0},
		{"before the margin", parking, now + 1000, never, now + 960},
		{"within the margin", parking, now + 40, never, 0},
		{"an earlier deadline", parking, now + 1000, now + 500, now + 500},
		{"a long pause", parking, now + second, never, now + maxWait},
	} {
		p, client := pacer{pacing: x.pacing}, new(waitSpy)
		p.wait(client, now, pause{until: x.until}, x.wakeBy, 1)
		if client.parkedUntil != x.want {
			t.Errorf("%s: parked until %d, want %d", x.name, client.parkedUntil, x.want)
		}
	}
}

func TestParkedTimeIsNoStall(t *testing.T) {
	for late, want := range map[int64]bool{awayAfter: false, awayAfter + 1: true} {
		p := pacer{pacing: pacing{park: true}}
		p.wait(new(waitSpy), 0, pause{until: second}, never, 1)
		if since, stalled := p.detectStall(maxWait + late); stalled != want || since != maxWait {
			t.Errorf("%d ns late: got stalled=%t since %d, want %t since %d", late, stalled, since, want, maxWait)
		}
	}
}

func TestOnlyAFruitlessPollIsIdle(t *testing.T) {
	for _, x := range []struct {
		replies   int
		afterSend bool
		want      int64
	}{{0, false, 30}, {1, false, 0}, {0, true, 0}} {
		var p pacer
		p.wait(&waitSpy{replies: x.replies}, 100, pause{until: second, afterSend: x.afterSend}, never, 1)
		p.detectStall(130)
		p.detectStall(200)
		if p.idleTime != x.want {
			t.Errorf("%d replies, afterSend=%t: got %d ns idle, want %d", x.replies, x.afterSend, p.idleTime, x.want)
		}
	}
}

func TestCoalescerDelay(t *testing.T) {
	const wrote = second
	for _, x := range []struct {
		name                  string
		due, now, serviceTime int64
		inFlight              int
		want                  int64
	}{
		{"a 16th of the service time", wrote + 1, wrote + 1, 1600, 1, wrote + 100},
		{"at most the limit", wrote + 1, wrote + 1, second, 1, wrote + maxCoalesce},
		{"never before it is due", wrote + 500, wrote + 1, 1600, 1, wrote + 500},
		{"left behind by the last write", wrote - 70, wrote + 1, 1600, 1, wrote + 30},
		{"no reply so far", wrote + 1, wrote + 3200, 0, 1, wrote + 200},
		{"no reply is missing", wrote + 1, wrote + 3200, 0, 0, wrote + 1},
	} {
		c := coalescer{maxDelay: maxCoalesce}
		c.writing(wrote, 0)
		if got := c.writeAt(x.due, x.now, x.serviceTime, x.inFlight); got != x.want {
			t.Errorf("%s: got a write at %d, want %d", x.name, got, x.want)
		}
	}
}

func TestServiceTimeIgnoresOutliers(t *testing.T) {
	const typical = int64(1e6)
	var times serviceTimes
	for i := range 2000 {
		sample := typical
		if i%10 == 0 {
			sample = second
		}
		times.observe(Read, sample)
	}
	if got := times.shortest(); got < typical*95/100 || got > typical*105/100 {
		t.Errorf("reads alone: got %d ns, want about %d", got, typical)
	}
}
