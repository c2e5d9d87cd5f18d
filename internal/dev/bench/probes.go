package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"time"

	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

// probe is one side of a row.
type probe struct {
	name string // of a baseline
	line string // the shell line that it runs, if any
	unit Unit
	take func(context.Context, *workspace) (sample, error)
	// derived means that it reads the subject's records, and so comes second.
	derived bool
}

type sample struct {
	value   float64
	invalid bool // it is the rate of an INVALID run
}

func (p probe) describe() string { return cmp.Or(p.line, p.name) }

func (p probe) named(name string) probe {
	p.name = name
	return p
}

// elapsed is the time that a command takes.
func elapsed(line string) probe {
	return probe{line: line, unit: seconds, take: func(ctx context.Context, w *workspace) (sample, error) {
		took, err := w.timed(ctx, line)
		return sample{value: took.Seconds()}, err
	}}
}

// throughput is the rate of a command's run.
func throughput(line string) probe {
	return probe{line: line, unit: rate, take: func(ctx context.Context, w *workspace) (sample, error) {
		if _, err := w.timed(ctx, line); err != nil {
			return sample{}, err
		}
		if len(w.records) != 1 || w.records[0].Throughput() == 0 {
			return sample{}, fmt.Errorf("%s: it measured no throughput", line)
		}
		return sample{w.records[0].Throughput(), !w.records[0].Verdict.Valid}, nil
	}}
}

// loadTime is the floor of a command that makes runs: the sum of their warm-ups and windows.
var loadTime = probe{name: "its time under load", derived: true, take: func(_ context.Context, w *workspace) (s sample, err error) {
	for _, run := range w.records {
		s.value += run.Knobs.WarmupS + run.MeasuredS
	}
	if s.value == 0 {
		err = errors.New("it measured nothing")
	}
	return s, err
}}

// fillTime is the baseline of a run with PRELOAD: its time under load, and a write per key at its throughput.
var fillTime = probe{name: "the load, and a write per key at its rate", derived: true, take: func(ctx context.Context, w *workspace) (sample, error) {
	s, err := loadTime.take(ctx, w)
	for _, run := range w.records {
		s.value += float64(run.Knobs.Keys) / max(1, run.Throughput())
	}
	return s, err
}}

// inCheckout guards a probe that runs in the checkout, where a .env may describe a fleet.
func inCheckout(p probe) probe {
	take := p.take
	p.take = func(ctx context.Context, w *workspace) (sample, error) {
		if osfile.Exists(filepath.Join(w.Checkout, ".env")) {
			return sample{}, errors.New("the checkout's .env would change the run: use a checkout without one")
		}
		return take(ctx, w)
	}
	return p
}

// throughMake is the time of a client run by make. Make reports an INVALID run as a failure,
// so its record shows that it has worked.
func throughMake(options string) probe {
	line := `make -C "$CHECKOUT/etcdraft" client OUT="$PWD/results" ` + options
	return inCheckout(probe{line: line, unit: seconds, take: func(ctx context.Context, w *workspace) (sample, error) {
		took, err := w.timed(ctx, line)
		if len(w.records) == 1 && !w.records[0].Verdict.Valid {
			err = nil
		}
		return sample{value: took.Seconds()}, err
	}})
}

// throughGo is the time of a call of rig.Run.
func throughGo(options string) probe {
	return inCheckout(probe{name: "rig.Run with " + options, unit: seconds, take: func(ctx context.Context, w *workspace) (sample, error) {
		config := rig.Config{Root: w.Checkout, Product: "etcdraft", Options: map[string]string{"OUT": w.results()}}
		for option := range strings.FieldsSeq(options) {
			name, value, _ := strings.Cut(option, "=")
			config.Options[name] = value
		}
		began := time.Now()
		run, err := rig.Run(ctx, config)
		w.records = []*record.Run{run}
		return sample{value: time.Since(began).Seconds()}, err
	}})
}

// sockets is the floor of large writes to three nodes: each value crosses loopback three times,
// in batches.
func sockets(size int) probe {
	const hops, batch, window = 3, 1 << 20, 500 * time.Millisecond
	return probe{name: "three copies over a bare socket", take: func(context.Context, *workspace) (sample, error) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return sample{}, err
		}
		defer listener.Close()
		sender, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			return sample{}, err
		}
		defer sender.Close()
		receiver, err := listener.Accept()
		if err != nil {
			return sample{}, err
		}
		defer receiver.Close()
		go func() {
			values := make([]byte, batch)
			for err := error(nil); err == nil; { // until it is closed
				_, err = sender.Write(values)
			}
		}()
		values, bytes, began := make([]byte, batch), 0.0, time.Now()
		for ; time.Since(began) < window; bytes += batch {
			if _, err := io.ReadFull(receiver, values); err != nil {
				return sample{}, err
			}
		}
		return sample{value: bytes / float64(size) / hops / time.Since(began).Seconds()}, nil
	}}
}
