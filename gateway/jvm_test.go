package gateway

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/testkit/short"
)

// A small host is no reason to restrict the compiler, the heap or the collector. The JVM is echo.
func TestJVMIsNotHandicapped(t *testing.T) {
	const launcher = "java/jvm.sh"
	short.Input(t, launcher)
	// With one processor, the JVM selects the serial collector.
	handicap := regexp.MustCompile(`Tiered|CompileThreshold|-Xmx|-Xmn|SerialGC|ActiveProcessorCount=[01]\b`)
	for _, args := range []string{"--cores 1 --shared true", "--cores 2 --shared false", "--cores 8 --shared true"} {
		out, err := exec.Command("sh", append([]string{launcher, "echo"}, strings.Fields(args)...)...).CombinedOutput()
		if err != nil || handicap.Match(out) || !strings.HasSuffix(string(out), " "+args+"\n") {
			t.Errorf("%s: %v, %q", args, err, out)
		}
	}
}

// The JVM does not start with two collectors, so a user's replaces ours.
func TestJVMHasOneCollector(t *testing.T) {
	const launcher, tuned = "java/jvm.sh", "-Draftrig.parallelCollector "
	short.Input(t, launcher)
	for _, c := range []struct{ env, args, want string }{
		{"", tuned + "--cores 1 --shared true", "-XX:+UseParallelGC"},
		{"", tuned + "--cores 2 --shared false", ""},
		{"", tuned + "--cores 8 --shared true", "-XX:+UseG1GC"},
		{"", "--cores 1 --shared true", ""},
		{"", tuned + "-XX:+UseG1GC --cores 1 --shared true", "-XX:+UseG1GC"},
		{"", "-XX:+UseZGC --cores 8", "-XX:+UseZGC"},
		{"", tuned + "-XX:+UseAdaptiveSizePolicyWithSystemGC --cores 1 --shared true", "-XX:+UseParallelGC"},
		{"-Xss1m -XX:+UseSerialGC", tuned + "--cores 1 --shared true", ""},
	} {
		cmd := exec.Command("sh", append([]string{launcher, "echo"}, strings.Fields(c.args)...)...)
		cmd.Env = append(os.Environ(), "JAVA_TOOL_OPTIONS=", "JDK_JAVA_OPTIONS="+c.env)
		out, err := cmd.CombinedOutput()
		if got := strings.Join(regexp.MustCompile(`-XX:\+Use\w{1,10}GC`).FindAllString(string(out), -1), " "); err != nil || got != c.want {
			t.Errorf("%+v: %v, %q", c, err, out)
		}
	}
}

// A fleet's hosts keep the Java of their first boot.
func TestJVMIsTooOld(t *testing.T) {
	const launcher = "java/jvm.sh"
	short.Input(t, launcher)
	for version, old := range map[string]bool{"17.0.15+6-Debian-1deb12u1": true, "21+35": true, "25.0.3+9-LTS": false, "26-ea+17": false} {
		java := filepath.Join(t.TempDir(), "java")
		if err := os.WriteFile(java, []byte("#!/bin/sh\necho openjdk "+version+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		out, err := exec.Command("sh", launcher, java).CombinedOutput()
		if (err != nil) != old || strings.Contains(string(out), "older than Java 25") != old {
			t.Errorf("%s: %v, %q", version, err, out)
		}
	}
}
