package gatewaytest

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/gateway/serve"
	"raftrig/internal/testkit/noise"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/conformance"
	"raftrig/record"
)

// said is what node id has said since its start, by lines.
func said(c *clustertest.Cluster, id int) []string {
	c.TB.Helper()
	text, err := c.Local.Log(id, -1)
	c.Must(err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// exited waits until node id has ended.
func exited(c *clustertest.Cluster, id int) {
	c.TB.Helper()
	ctx, cancel := context.WithTimeout(c.TB.Context(), Patience)
	defer cancel()
	c.Must(c.Local.Exited(ctx, id))
}

// testEndsInGoodOrder: a server says one line when it is ready. Any other of its own
// is an error, and comes with an exit status that is not 0; the library may tell of
// peers that have ended before.
func testEndsInGoodOrder(t *testing.T, p Product) {
	server := p.Server()
	for durable, log := range map[string]string{record.Memory: server.MemoryLog, record.Synced: "on disk, synced (" + server.DiskLog + ")"} {
		t.Run(durable, func(t *testing.T) {
			c := clustertest.Start(t, p.Servers(), p.Servers().Durable(t, durable, "{dir}/data")...)
			end := c.Load(100, 64)
			c.Reaches(c.Leader(), 1000)
			c.Holds(0, end())
			for id := range clustertest.Nodes {
				c.Signal(id+1, unix.SIGTERM)
			}
			for id := range clustertest.Nodes {
				exited(c, id+1)
				lines := slices.DeleteFunc(said(c, id+1), func(line string) bool { return !strings.HasPrefix(line, server.Name+"-server: ") })
				if len(lines) != 1 || !strings.Contains(lines[0], server.Version()+", log "+log) {
					t.Errorf("node %d said %q", id+1, lines)
				}
			}
		})
	}
}

// smallDisk mounts a tmpfs that this goroutine's thread sees, and that is gone with
// it. All processes reach it by the path that is returned.
func smallDisk(t *testing.T, bytes int) string {
	t.Helper()
	dir := t.TempDir()
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("SKIP: a small disk takes a mount namespace: %v", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Skipf("SKIP: a small disk takes a private mount: %v", err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)); err != nil {
		t.Skipf("SKIP: no small disk: %v", err)
	}
	t.Cleanup(func() { unix.Unmount(dir, unix.MNT_DETACH) })
	return fmt.Sprintf("/proc/%d/task/%d/root%s", os.Getpid(), unix.Gettid(), dir)
}

// testFullDisk: a node whose disk is full ends and says why in one line. What it
// has acknowledged the others have, and it takes up again where there is room.
func testFullDisk(t *testing.T, p Product) {
	for _, tc := range []struct {
		name   string
		leader int
		room   int // MiB
	}{
		// Logs make room for themselves by files of 64 MiB: the next one does not
		// fit, or what goes beyond the first.
		{"leader", 3, 100},
		{"follower", 1, 66},
	} {
		t.Run(tc.name, func(t *testing.T) {
			disk := smallDisk(t, tc.room<<20)
			data := p.Servers().Durable(t, record.Synced, filepath.Join(disk, "data"))
			c := clustertest.New(t, p.Servers().Bulk(t))
			c.StartNode(1)
			c.StartNode(2)
			c.StartNode(3, data...)
			c.Transfer(tc.leader)
			term := c.Term()

			// 80 MiB: enough to fill it, and little for node 3 to catch up with.
			const n = 320
			l := clienttest.NewClosedLoop(t, 20, 256<<10, c.Sys.Dial)
			l.Run(n, 0)
			l.Client.Close()
			ends := conformance.Tally(l.Ends)
			exited(c, 3)
			// Beside the node's own lines its library may tell of a new leader.
			lines := slices.DeleteFunc(said(c, 3), func(line string) bool { return !strings.HasPrefix(line, p.Server().Name) })
			if len(lines) != 2 || !strings.Contains(lines[1], disk) || !strings.Contains(lines[1], "no space left on device") {
				t.Errorf("said %q, want one line with %s after the first", lines, disk)
			}
			if tc.leader == 3 && (ends[loadgen.OK] == 0 || ends[loadgen.Unknown] == 0) || tc.leader != 3 && ends[loadgen.OK] != n {
				if tc.leader == 3 {
					term++ // its successor's
				}
				noise.ErrorfIf(t, c.Term() > term, "the writes ended %v", ends)
			}
			c.Reaches(1, ends[loadgen.OK])
			c.Reaches(2, ends[loadgen.OK])

			c.Must(unix.Mount("", disk, "", unix.MS_REMOUNT, "size=600m"))
			c.StartNode(3, data...)
			c.Holds(0, ends)
		})
	}
}

// refused is a server that is to end by itself, in this process: its exit status,
// and what it said.
func refused(t *testing.T, p Product, args ...string) (status int, text string) {
	t.Helper()
	var out Output
	ended := make(chan int, 1)
	go func() { ended <- serve.Main(p.Server(), slices.Concat(p.Argv, args), &out, &out) }()
	select {
	case status = <-ended:
	case <-time.After(Patience):
		t.Fatalf("%q does not end: %s", args, out.String())
	}
	return status, out.String()
}

// flags of a server on the cluster's node id.
func flags(c *clustertest.Cluster, id int, more ...string) []string {
	return append([]string{"-id", strconv.Itoa(id), "-addr", c.Hosts[id-1], "-peers", strings.Join(c.Hosts, ",")}, more...)
}

func testDataOfAnother(t *testing.T, p Product) {
	data := p.Servers().Durable(t, record.Synced, t.TempDir())
	c := clustertest.New(t, p.Servers())
	c.StartNode(1, data...)
	c.Until("the node to be ready", func() string {
		if text := strings.Join(said(c, 1), "\n"); !strings.Contains(text, " ready on ") {
			return fmt.Sprintf("it said %q", text)
		}
		return ""
	})
	if _, text := refused(t, p, flags(c, 2, data...)...); !strings.Contains(text, "in use by another process") || strings.Count(text, "\n") != 1 {
		t.Errorf("said %q", text)
	}
	c.Signal(1, unix.SIGTERM)
	exited(c, 1)
	for name, args := range map[string][]string{
		"another node":    flags(c, 2, data...),
		"another cluster": flags(clustertest.New(t, p.Servers()), 1, data...),
	} {
		status, text := refused(t, p, args...)
		if status != 1 || !strings.Contains(text, "belongs to node 1 of 1="+c.Hosts[0]) || strings.Count(text, "\n") != 1 {
			t.Errorf("%s: said %q", name, text)
		}
	}
}

func testRefusesToStart(t *testing.T, p Product) {
	c := clustertest.New(t, p.Servers())
	server := p.Server()
	listen := func(id, port int) string {
		l, err := net.Listen("tcp", net.JoinHostPort(c.Hosts[id-1], strconv.Itoa(port)))
		c.Must(err)
		t.Cleanup(func() { l.Close() })
		return "listen " + l.Addr().String() + ": address already in use: stop what uses it, or choose another -"
	}
	type refusal struct {
		status int
		want   string
		args   []string
	}
	cases := []refusal{
		{1, listen(1, server.Port) + "port", flags(c, 1)},
		{1, listen(2, server.RaftPort) + "raft-port", flags(c, 2)},
		{1, "not an address of this host", []string{"-id", "1", "-addr", "192.0.2.1", "-peers", "1=192.0.2.1"}},
		{2, "-fsync", flags(c, 3, "-fsync")},
	}
	if server.DiskLog != "" {
		file := filepath.Join(t.TempDir(), "file")
		os.WriteFile(file, nil, 0o600)
		cases = append(cases, refusal{1, "data directory " + file, flags(c, 3, "-durable", "written", "-data", file)})
	}
	for _, f := range p.Refused {
		cases = append(cases, refusal{2, f[0], flags(c, 3, f[0], f[1])})
	}
	for _, tc := range cases {
		status, text := refused(t, p, tc.args...)
		if status != tc.status || !strings.HasPrefix(text, server.Name+"-server: ") || strings.Count(text, "\n") != 1 || !strings.Contains(text, tc.want) {
			t.Errorf("%q: exit status %d, said %q, want %d and one line with %q", tc.args, status, text, tc.status, tc.want)
		}
	}
}
