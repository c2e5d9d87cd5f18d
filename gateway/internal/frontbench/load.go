package frontbench

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	"raftrig/gateway"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// sample is one window.
type sample struct{ cpuUS, rate float64 }

// loop keeps all slots of a client outstanding.
type loop struct {
	loadgen.Client
	clock    loadgen.Clock
	free     []uint32
	sent, ok uint64
	err      error
}

// load measures one window of closed loop, after a warm-up of a fifth of it.
func (s *server) load(ctx context.Context, conns int, window time.Duration) (sample, error) {
	l := &loop{clock: loadgen.NewSystemClock()}
	for id := range uint32(outstanding) {
		l.free = append(l.free, id)
	}
	var err error
	l.Client, err = s.dial(ctx, loadgen.Wiring{
		Slots: outstanding, Conns: conns, Size: size, Keys: loadgen.DefaultKeys, Clock: l.clock, Complete: l.complete,
		Fail: func(err error) { l.err = cmp.Or(l.err, err) },
		Event: func(e record.Event) {
			if e.Kind == record.Stray {
				l.err = cmp.Or(l.err, errors.New(e.Text))
			}
		},
	})
	if err != nil {
		return sample{}, err
	}
	defer l.Close()
	l.run(ctx, window/5)
	cpuBefore, errBefore := s.cpu()
	began, okBefore := time.Now(), l.ok
	l.run(ctx, window)
	cpu, errAfter := s.cpu()
	n := float64(l.ok - okBefore)
	return sample{float64(cpu-cpuBefore) / 1e3 / n, n / time.Since(began).Seconds()}, cmp.Or(l.err, errBefore, errAfter)
}

func (s *server) dial(ctx context.Context, w loadgen.Wiring) (loadgen.Client, error) {
	if s.echo {
		return follow.Dial(w, []netip.AddrPort{s.addr}, new(echoProtocol), follow.Options{Request: echoBytes})
	}
	sys, err := gateway.CommonProduct(s.name, int(s.addr.Port())).Open(ctx, []string{host})
	if err != nil {
		return nil, err
	}
	return sys.Dial(w)
}

func (l *loop) complete(id uint32, c loadgen.Completion) {
	l.free = append(l.free, id)
	if c.Outcome == loadgen.OK {
		l.ok++
	} else if l.err == nil {
		l.err = errors.New("a request was not acknowledged")
	}
}

// run continues for d, and until something has been acknowledged.
func (l *loop) run(ctx context.Context, d time.Duration) {
	end, before := l.clock.Now()+int64(d), l.ok
	for now := l.clock.Now(); l.err == nil && (now < end || l.ok == before); now = l.clock.Now() {
		for last := len(l.free) - 1; last >= 0 && l.Ready(); last-- {
			if !l.Submit(l.free[last], loadgen.Operation{Key: l.sent % loadgen.DefaultKeys, Number: l.sent + 1}) {
				break
			}
			l.sent, l.free = l.sent+1, l.free[:last]
		}
		l.Flush()
		l.Wait(now + int64(10*time.Millisecond))
		if l.err = cmp.Or(l.err, ctx.Err()); now > end+int64(patience) {
			l.err = errors.New("no request was answered")
		}
	}
}
