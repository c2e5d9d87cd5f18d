package cli

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// traced is a cluster that prints the events of TestOrderOfARun.
type traced struct {
	loadgen.System
	printing sync.Mutex
	holds    string
	loading  bool
}

func tracedMain() {
	t, p := new(traced), product()
	open, flags, interrupt := p.Open, p.Flags, false
	p.Reads = []loadgen.Consistency{loadgen.Local}
	p.Flags = func(f *flag.FlagSet) {
		flags(f)
		f.BoolVar(&interrupt, "interrupt", false, "press Ctrl-C in the measured window")
	}
	p.Check = func(loadgen.Config) error { t.event("check the flags"); return nil }
	p.Open = func(ctx context.Context, hosts []string) (_ loadgen.System, err error) {
		t.event("open")
		t.System, err = open(ctx, hosts)
		return loadgen.Declare(t, loadgen.Capabilities{
			Safety:      loadgen.Safety{Inspector: t, ArchiveWrites: t.ArchiveWrites, Audit: t.Audit},
			Observation: loadgen.Observation{Observe: t.Observe},
			Storage:     loadgen.Storage{Reserver: t, LogGrower: t},
		}), err
	}
	p.Discover = func(context.Context, []string, func(string)) ([]string, error) {
		t.event("discover")
		return []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"}, nil
	}
	p.Form = func(context.Context, loadgen.System, func(string)) (string, error) { t.event("form"); return "", nil }
	p.Purge = func(context.Context, loadgen.System) error { t.event("purge"); return nil }
	t.serveEmulator()
	var summary, signal sync.Once
	stdout := writerFunc(func([]byte) { summary.Do(func() { t.event("summary") }) })
	stderr := writerFunc(func(line []byte) {
		os.Stderr.Write(line)
		if interrupt && bytes.HasSuffix(line, []byte(" measure\n")) {
			signal.Do(func() { _ = syscall.Kill(os.Getpid(), syscall.SIGINT) })
		}
	})
	if status := Main(p, os.Args[1:], stdout, stderr); status != 0 && status != 3 { // a busy host makes a run INVALID
		os.Exit(status)
	}
	t.event("exit")
}

type writerFunc func([]byte)

func (w writerFunc) Write(b []byte) (int, error) { w(b); return len(b), nil }

func (t *traced) event(name string) {
	t.printing.Lock()
	defer t.printing.Unlock()
	if name[0] != '~' {
		if now := held(); now != t.holds {
			t.holds = now
			fmt.Println("holds:", now)
		}
	}
	t.loading = t.loading || name == "audit starts"
	fmt.Println(name)
}

// held lists the host lock if it is taken, and the records that exist.
func held() string {
	var all []string
	locks, _ := filepath.Glob("raftrig-*.lock")
	for _, name := range locks {
		f, _ := os.Open(name)
		if syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil {
			all = append(all, "lock")
		}
		f.Close()
	}
	partial, _ := filepath.Glob("results/rig/*.partial.json")
	if partial != nil {
		all = append(all, "partial record")
	}
	if records, _ := filepath.Glob("results/rig/*.json"); len(records) > len(partial) {
		all = append(all, "record")
	}
	return strings.Join(all, ", ")
}

// serveEmulator answers on the emulator's control socket.
func (t *traced) serveEmulator() {
	l, err := net.Listen("unix", "control")
	if err != nil {
		panic(err)
	}
	os.Setenv(emulator.DirEnv, ".")
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = conn.Read(make([]byte, 1))
			t.event("emulator")
			fmt.Fprintln(conn, "{}")
			conn.Close()
		}
	}()
}

func (t *traced) Status(ctx context.Context) []loadgen.NodeStatus {
	if loadgen.IsPolling(ctx) {
		t.event("~poll")
	} else {
		t.event("status")
	}
	return t.System.Status(ctx)
}

func (t *traced) TransferLeader(ctx context.Context, node int) error {
	name := fmt.Sprint("transfer to ", node)
	t.printing.Lock()
	if t.loading {
		name = "~" + name
	}
	t.printing.Unlock()
	t.event(name)
	return t.System.TransferLeader(ctx, node)
}

func (t *traced) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	t.event("dial")
	c, err := t.System.Dial(w)
	own := pinnable{c, t}
	return loadgen.DeclareClient(own, loadgen.ClientCapabilities{Pinner: own}), err
}

type pinnable struct {
	loadgen.Client
	t *traced
}

func (p pinnable) Pin(node int) { p.t.event(fmt.Sprint("pin to ", node)) }

func (t *traced) Close() error { t.event("close"); return nil }

func (t *traced) Reserve(context.Context, loadgen.Config) (string, error) {
	t.event("reserve")
	return "", nil
}

func (t *traced) LogBytes(int) int { t.event("log bytes"); return 0 }

func (t *traced) Observe(context.Context) ([]signals.Sample, []string) {
	t.event("~observe")
	return nil, nil
}

func (t *traced) ArchiveWrites(uint64) { t.event("archive writes") }

// Writes makes the safety check fall back on counts.
func (t *traced) Writes(_ context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	t.event(fmt.Sprint("inspect node ", node))
	return nil, 0, fmt.Errorf("no writes (%w)", errors.ErrUnsupported)
}

func (t *traced) Values(context.Context, int, []uint64) ([]uint64, uint64, error) {
	return nil, 0, errors.ErrUnsupported
}

func (t *traced) Audit(loadgen.Config, bool) (proof.Audit, error) {
	t.event("audit")
	return t, nil
}

func (t *traced) Start(time.Time) { t.event("audit starts") }

func (t *traced) Finish() (watches, leases proof.Audited) {
	t.event("audit finishes")
	return watches, leases
}
