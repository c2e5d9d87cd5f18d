package aeron

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// tool runs a program of the JDK.
func tool(tb testing.TB, name string, args ...string) string {
	tb.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		tb.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
	return string(out)
}

// proven runs the client and returns the exit status, what it printed, and the record.
func proven(t *testing.T, c *clustertest.Cluster, args ...string) (status int, stdout, path string) {
	t.Helper()
	out := t.TempDir()
	status, stdout, stderr := c.Client("", append([]string{"-out", out, "-leader", "0", "-pace", "park", "-warmup", "0", "-measure", "1s", "-threads", "20"}, args...)...)
	records, err := filepath.Glob(filepath.Join(out, "*.json"))
	if err != nil || len(records) != 1 {
		t.Fatalf("exit status %d, records %v, %v: %s%s", status, records, err, stdout, stderr)
	}
	return status, stdout, records[0]
}

// Of 256 requests the service forgets one and applies another one twice, on all nodes
// alike, so that neither counts nor digests tell.
func TestFaultsAreFound(t *testing.T) {
	p, _ := cluster(t)
	const service, apply = "EchoService.java", "\n        apply(buffer, offset, length);\n"
	source, err := os.ReadFile(filepath.Join("server/src/main/java/raftrig/aeron", service))
	if err != nil || strings.Count(string(source), apply) != 1 {
		t.Fatalf("%s does not apply a request in one place: %v", service, err)
	}
	dir := t.TempDir()
	faulty := strings.Replace(string(source), apply, `
        int lowest = buffer.getByte(offset + Requests.NUMBER_OFFSET);
        for (int times = lowest == 7 ? 0 : lowest == 9 ? 2 : 1; times > 0; times--) {
            apply(buffer, offset, length);
        }
`, 1)
	if err := os.WriteFile(filepath.Join(dir, service), []byte(faulty), 0o600); err != nil {
		t.Fatal(err)
	}
	jar := &p.Argv[slices.Index(p.Argv, "-jar")+1]
	whole, err := os.ReadFile(*jar)
	if err != nil {
		t.Fatal(err)
	}
	*jar = filepath.Join(dir, "faulty.jar")
	if err := os.WriteFile(*jar, whole, 0o600); err != nil {
		t.Fatal(err)
	}
	classes := filepath.Join(dir, "classes")
	tool(t, "javac", "-proc:none", "-cp", *jar, "-d", classes, filepath.Join(dir, service))
	tool(t, "jar", "--update", "--file", *jar, "-C", classes, ".")

	c := clustertest.Start(t, p)
	status, stdout, path := proven(t, c)
	verify, _, said := c.Client("verify", "-record", path)
	for _, want := range []string{"node 1 lacks ", "node 3 lacks ", "node 2 has applied ", " writes twice"} {
		if status != 1 || !strings.Contains(stdout, "VIOLATED: ") || !strings.Contains(stdout, want) {
			t.Errorf("exit status %d, want %q: %s", status, want, stdout)
		}
		if verify != 1 || !strings.Contains(said, want) {
			t.Errorf("verify: exit status %d, want %q: %s", verify, want, said)
		}
	}
}

// Nodes that go on from a snapshot know which requests were applied before it.
func TestSnapshotHasTheWrites(t *testing.T) {
	p, _ := cluster(t)
	c := clustertest.Start(t, p, p.Durable(t, record.Written, "{dir}/data")...)
	var paths []string
	prove := func(args ...string) {
		t.Helper()
		_, stdout, path := proven(t, c, args...)
		r, err := record.Read(path)
		if err != nil || r.Proof.State != record.Held || !strings.Contains(r.Proof.Text, "3 of 3 nodes have each of ") || strings.Contains(r.Proof.Text, "linearizable") {
			t.Errorf("%v: %v, %+v: %s", args, err, r.Proof, stdout)
		}
		paths = append(paths, path)
	}
	prove()
	count := c.Agreed().Count
	home := filepath.Join(c.Local.Dir, fmt.Sprint("node", c.Leader()), "data")
	clusterTool := func(command string) string {
		return tool(t, "java", "--add-opens", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", p.Argv[slices.Index(p.Argv, "-jar")+1],
			"io.aeron.cluster.ClusterTool", filepath.Join(home, "cluster"), command)
	}
	clusterTool("snapshot")
	c.Until("the snapshot", func() string {
		log := clusterTool("recording-log")
		if strings.Contains(log, "type=SNAPSHOT") {
			return ""
		}
		return "the recording log has none: " + log
	})
	prove("-lanes", "2", "-mode", "open", "-rate", "2k")
	for id := range c.Hosts {
		c.Kill(id + 1)
	}
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	c.Leader()
	if now := c.Agreed().Count; now <= count {
		t.Errorf("%d requests, %d at the snapshot", now, count)
	}
	prove("-size", "16")
	for _, path := range paths {
		if status, stdout, stderr := c.Client("verify", "-record", path); status != 0 || !strings.Contains(stdout, "3 of 3 nodes have each of ") {
			t.Errorf("exit status %d: %s%s", status, stdout, stderr)
		}
	}

	// Without room for its number nobody knows a request.
	if _, stdout, _ := proven(t, c, "-size", "15"); !strings.Contains(stdout, "acknowledged writes present: not checked: no history was kept") {
		t.Error(stdout)
	}
}
