package stored

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"raftrig/internal/testkit/keep"
	"raftrig/internal/testkit/short"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var repository = must(filepath.Abs("../.."))

func bin(name string) string { return filepath.Join(repository, "bin", name) }

// contents reads a file, and decompresses it if its name ends in .gz.
func contents(file string) []byte {
	data := must(os.ReadFile(file))
	if strings.HasSuffix(file, ".gz") {
		return must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(data)))))
	}
	return data
}

// listing returns the words of each line of every release's file of that name.
func listing(name string) (lines [][]string) {
	files := must(filepath.Glob(filepath.Join("testdata/*", name)))
	if len(files) == 0 {
		panic("no release has " + name)
	}
	for _, file := range files {
		for line := range strings.Lines(string(must(os.ReadFile(file)))) {
			if !strings.HasPrefix(line, "#") {
				lines = append(lines, strings.Fields(line))
			}
		}
	}
	return lines
}

// inGo reports whether make can build a program with Go alone.
func inGo(program string) bool {
	return program != "openraft-server" && program != "raftrs-server" && !strings.HasSuffix(program, ".jar")
}

var buildOnce = sync.OnceValue(func() error {
	return build("bin/raftrig", "bin/fleet", "bin/http-client", "bin/common-client", "bin/etcd-client", "bin/nats-client",
		"bin/hashiraft-client", "bin/hashiraft-server", "bin/etcdraft-client", "bin/etcdraft-server", "bin/dragonboat-client", "bin/dragonboat-server")
})

func build(targets ...string) error {
	if out, err := exec.Command("make", append([]string{"-s", "-C", repository}, targets...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("make: %w: %s", err, out)
	}
	return nil
}

// checkout is a directory of links into the repository, with its own .env, results and run directory.
type checkout struct {
	t        *testing.T
	dir, env string
}

func newCheckout(t *testing.T) *checkout {
	t.Helper()
	short.Skip(t, "it calls make and the programs in bin/")
	if err := buildOnce(); err != nil {
		t.Fatal(err)
	}
	c := &checkout{t: t, dir: t.TempDir()}
	t.Cleanup(keep.Files(t))
	for _, pattern := range []string{"Makefile", "*.mk", "*/Makefile", "*/*.mk", "example/*/Makefile", "gateway/java/*.mk", "deploy/*.tf", "sweep/published/*.csv"} {
		for _, file := range must(filepath.Glob(filepath.Join(repository, pattern))) {
			c.write(strings.TrimPrefix(file, repository), string(must(os.ReadFile(file))))
		}
	}
	for _, name := range []string{"bin", "aeron/server", "ratis/server", "jraft/server", "gateway/java/src"} {
		if err := os.Symlink(filepath.Join(repository, name), c.path(name)); err != nil {
			t.Fatal(err)
		}
	}
	c.write("path/go", "#!/bin/sh\n") // everything is built
	c.write("scripts/go-programs.sh", "#!/bin/sh\n")
	c.env = strings.ReplaceAll("CLIENT=@10\nNODE1=@1\nNODE2=@2\nNODE3=@3\n", "@", fmt.Sprintf("127.%d.%d.", 100+rand.IntN(100), rand.IntN(256)))
	c.write(".env", c.env)
	return c
}

// releasedResults returns a checkout with the results of a release, which had no .env.
func releasedResults(t *testing.T, release string) *checkout {
	c := newCheckout(t)
	c.write(".env", "")
	c.unpack(release + "/results.tar.gz")
	c.relocate("results/*/*.journal")
	return c
}

func (c *checkout) path(name string) string { return filepath.Join(c.dir, name) }

func (c *checkout) read(name string) string { return string(must(os.ReadFile(c.path(name)))) }

func (c *checkout) write(name, text string) {
	c.t.Helper()
	if err := os.MkdirAll(filepath.Dir(c.path(name)), 0o755); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(c.path(name), []byte(text), 0o700); err != nil {
		c.t.Fatal(err)
	}
}

// copy a directory of testdata to name.
func (c *checkout) copy(name, from string) {
	c.t.Helper()
	if err := os.CopyFS(c.path(name), os.DirFS(filepath.Join("testdata", from))); err != nil {
		c.t.Fatal(err)
	}
}

// unpack extracts an archive of testdata. It opens the file itself, so that go test's cache sees it.
func (c *checkout) unpack(archive string) {
	c.t.Helper()
	cmd := c.command("tar", "--no-same-owner", "-xzf", "-")
	cmd.Stdin = bytes.NewReader(must(os.ReadFile(filepath.Join("testdata", archive))))
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v: %s", archive, err, out)
	}
}

// relocate puts the checkout's directory in place of $ROOT in the files that match the patterns.
func (c *checkout) relocate(patterns ...string) {
	for _, pattern := range patterns {
		for _, file := range must(filepath.Glob(c.path(pattern))) {
			name := strings.TrimPrefix(file, c.dir)
			c.write(name, strings.ReplaceAll(c.read(name), "$ROOT", c.dir))
		}
	}
}

// launch returns the command line that starts a program or a jar in bin/.
func (c *checkout) launch(program string) []string {
	if strings.HasSuffix(program, ".jar") {
		return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir=" + c.dir, "-jar", bin(program)}
	}
	return []string{bin(program)}
}

func (c *checkout) command(argv ...string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = c.dir
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "HOME="+c.dir, "TMPDIR="+c.dir, "PATH="+c.path("path")+":"+os.Getenv("PATH"))
	return cmd
}

// run returns the standard output of a command that must succeed.
func (c *checkout) run(argv ...string) string {
	c.t.Helper()
	cmd, stderr := c.command(argv...), new(strings.Builder)
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s%s", strings.Join(argv, " "), err, out, stderr)
	}
	return string(out)
}

func contains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}
