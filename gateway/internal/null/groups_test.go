package null_test

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"raftrig/gateway"
	"raftrig/gateway/internal/null"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
	"raftrig/loadgen"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/clienttest"
	"raftrig/record"
)

const (
	groups = 1000
	host   = "127.0.0.1"
)

// The server and the client are this binary, because each configures its whole process.
func TestMain(m *testing.M) {
	switch args := os.Args[1:]; {
	case len(args) > 1 && args[0] == "server":
		p := null.Program()
		p.GroupState = func(n int) kv.Machine { return &mutant{Map: kv.NewGroup(n), victim: args[1]} }
		os.Exit(serve.Main(p, args[2:], os.Stdout, os.Stderr))
	case len(args) > 0 && args[0] == "client":
		os.Exit(cli.Main(gateway.CommonProduct("null", 0), args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// mutant loses the first write of one group. Replicas would do so alike, and so have equal digests.
type mutant struct {
	*kv.Map
	victim string
}

func (m *mutant) ApplyBatch(indexes []uint64, cmds [][]byte) {
	if strconv.Itoa(loadgen.GroupOf(kv.Key(cmds[0]), groups)) == m.victim {
		m.victim, indexes, cmds = "", indexes[1:], cmds[1:]
	}
	if len(cmds) > 0 {
		m.Map.ApplyBatch(indexes, cmds)
	}
}

func listen(t *testing.T) (l net.Listener, port int) {
	t.Helper()
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	return l, l.Addr().(*net.TCPAddr).Port
}

// wholeRun returns the safety check of a run that writes to each group about 20 times.
func wholeRun(t *testing.T, victim int) record.Proof {
	t.Helper()
	l, number := listen(t)
	l.Close()
	port := strconv.Itoa(number)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	server := exec.CommandContext(t.Context(), self, "server", strconv.Itoa(victim), "-id", "1", "-peers", host, "-addr", host, "-port", port,
		"-frontend", "common", "-apply", "-raft-groups", strconv.Itoa(groups))
	server.Stderr = t.Output()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if c, err := net.Dial("tcp", l.Addr().String()); err == nil {
			c.Close()
			break
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	client := exec.Command(self, "client", "-hosts", host, "-port", port, "-out", dir,
		"-mode", "open", "-rate", "40000", "-warmup", "0", "-measure", "500ms", "-pace", "park", "-idle", "kernel")
	client.Dir, client.Env = dir, append(client.Environ(), "TMPDIR="+dir)
	out, ended := client.CombinedOutput()
	files, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	if len(files) != 1 {
		t.Fatalf("records %v: %v: %s", files, ended, out)
	}
	var run record.Run
	text, _ := os.ReadFile(files[0])
	if err := json.Unmarshal(text, &run); err != nil || run.Knobs.Groups != groups {
		t.Fatalf("no record of %d groups: %v: %s", groups, err, out)
	}
	return run.Proof
}

func TestHealthyGroupsLoseNothing(t *testing.T) {
	if p := wholeRun(t, -1); p.Writes.Result != record.Passed || p.State == record.Violated {
		t.Errorf("%+v", p)
	}
}

// With -count, each run has another group.
func TestLostWriteInOneGroupIsFound(t *testing.T) {
	victim := rand.IntN(groups)
	t.Log("group", victim)
	if p := wholeRun(t, victim); p.State != record.Violated || p.Writes.Result != record.Failed || p.Lost != 1 {
		t.Errorf("%+v", p)
	}
}

func heapAndStacks() int64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}

// The figure includes what the server needs for any number of groups, and a connected client.
func TestIdleGroupsMemory(t *testing.T) {
	const most = 16 << 10
	before := heapAndStacks()
	options, changes := serve.Options{Groups: groups}.ForGroups(func() kv.Machine { return kv.NewGroup(groups) })
	all := make([]gateway.Group, groups)
	for i, o := range options {
		all[i] = gateway.Group{Replica: null.New(o.State), State: o.State}
	}
	server := gateway.NewGroupServer(all, changes, gateway.ServerOptions{Self: 1})
	defer server.Stop(context.Background())
	l, port := listen(t)
	go server.ServeCommon(l)
	sys, err := gateway.CommonProduct("null", port).Open(t.Context(), []string{host})
	if err != nil {
		t.Fatal(err)
	}
	rig := clienttest.NewRig(t, loadgen.Wiring{Slots: groups, Size: 64}, func(w loadgen.Wiring) (clienttest.Client, error) {
		c, err := sys.Dial(w)
		if err != nil {
			return nil, err
		}
		return loadgen.Underlying(c).(clienttest.Client), nil
	})
	defer rig.Close()
	rig.Ready()
	rig.All() // one write to each group
	rig.Idle()
	rig.WantEnds(groups, 0, 0)
	each := (heapAndStacks() - before) / groups
	runtime.KeepAlive(options)
	t.Logf("%d bytes per idle group", each)
	if each > most {
		t.Errorf("%d bytes per idle group, want at most %d", each, most)
	}
}
