package test

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"raftrig/internal/testkit/short"
	"raftrig/rig"
)

// The README's quick start, with both ways to install: make install from a clone of a local
// git URL, and the tarball. With the clone deleted, an ordinary user without Go runs raftrig
// in an empty directory.
func TestInstall(t *testing.T) {
	short.Skip(t, "a real cluster")
	t.Parallel()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	if exec.Command("git", "rev-parse", "HEAD").Run() != nil {
		t.Skip("this is not a git repository")
	}
	top, err := os.MkdirTemp("", "raftrig") // the parent of t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("logs and data are kept in", top)
		} else {
			os.RemoveAll(top)
		}
	})
	sh := func(script string, args ...string) {
		t.Helper()
		cmd := exec.Command("sh", append([]string{"-ec", script}, args...)...)
		cmd.Dir, cmd.Env = top, append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	sh(`chmod 755 .; git clone -q "file://$0" clone; mkdir prefix; mkdir -m 777 a b
		go env GOCACHE GOMODCACHE GOENV >go-env`, here)
	inClone := newUser(t, top+"/clone", append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "HOME="+top+"/prefix"))
	goEnv, _ := os.ReadFile(top + "/go-env") // these would move with HOME
	for i, value := range strings.Split(strings.TrimSpace(string(goEnv)), "\n") {
		inClone.env = append(inClone.env, []string{"GOCACHE=", "GOMODCACHE=", "GOENV="}[i]+value)
	}
	inClone.env = append(inClone.env, "BUILT="+here+"/bin")
	inClone.quickStart("make ")
	// Of the files that git does not track, only a product's are shipped. A server keeps both
	// kinds of build hash.
	sh(`touch clone/private.key clone/deploy/terraform.tfstate clone/gateway/new.mk
		make -s -C clone dist
		mkdir unpacked; tar -C unpacked --strip-components 1 -xf clone/dist/raftrig-*-linux-*.tar.gz
		lib=unpacked/lib/raftrig
		set -x
		rm -r clone/test/stored/testdata # the only files that are not installed
		diff -rq -x .git -x bin -x dist -x run -x results -x VERSION -x private.key -x terraform.tfstate clone $lib
		[ ! -e $lib/private.key -a ! -e $lib/deploy/terraform.tfstate ]
		hashes() { $1/hashiraft-server -version; $1/raftrig make program-id $1/hashiraft-server; }
		[ "$(hashes clone/bin)" = "$(hashes $lib/bin)" ]
		rm -rf clone`)
	checkPrograms(t, top+"/unpacked/lib/raftrig/bin")
	if broken, checked := brokenLinks(t, os.DirFS(top+"/unpacked/lib/raftrig")); len(broken) > 0 || checked == 0 {
		t.Errorf("of %d installed links these are broken:\n%s", checked, strings.Join(broken, "\n"))
	}
	// A PATH without Go, also where that is in /usr/bin.
	sh(`mkdir path; ln -s /usr/bin/* path; ln -s /bin/* path 2>/dev/null || :; rm -f path/go path/raftrig`)

	in := func(t *testing.T, prefix, dir string) *user {
		home := filepath.Join(top, dir)
		u := newUser(t, home, []string{"PATH=" + filepath.Join(top, prefix, "bin") + ":" + top + "/path", "HOME=" + home, "TMPDIR=" + home})
		if os.Geteuid() == 0 {
			u.as = &syscall.Credential{Uid: 65534, Gid: 65534}
		}
		t.Cleanup(func() {
			if t.Failed() {
				u.run("cp -al run run-kept || :", 0, "")
			}
			u.run("raftrig clean PRODUCTS='hashiraft dragonboat etcd nats'", 0, "")
		})
		return u
	}
	// The two users mostly wait, so they overlap, without waiting for a turn as parallel tests would.
	var both sync.WaitGroup
	defer both.Wait()
	both.Go(func() {
		t.Run("make install", func(t *testing.T) {
			u := in(t, "prefix/.local", "a")
			u.run("raftrig version", 0, `^raftrig \S*[0-9a-f]{12} go`)
			u.quickStart("raftrig ")
			u.run("ls results/dragonboat/*.json", 0, "")
		})
	})
	t.Run("tarball", func(t *testing.T) {
		u := in(t, "unpacked", "b")
		u.run(`ln -s "$(command -v raftrig)" other-name; ./other-name version`, 0, `^raftrig \S*[0-9a-f]{12} go`)
		u.runFromGo()
		u.run("raftrig demo WARMUP=0 MEASURE=0.5s", 0, "^demo: closed loop (IN)?VALID, open loop (IN)?VALID, verified\n^open the report: "+top+"/b/results/report.html$")
		u.run("ls results/hashiraft/*-closed-100.json results/report.html", 0, "")
		u.run("raftrig nats up leader stop", 0, "^node 3 stopped$")
		u.run("raftrig etcd client THREADS=2 WARMUP=0 MEASURE=0.2s ELECTION_TIMEOUT=500ms LEADER=0 FLAGS='-max-little 0'", 3, "^raftrig: stopped the temporary etcd cluster$")
		u.run("raftrig test", 2, "requires a checkout")
		u.addProductWithoutGo()
		u.describeWithoutGo()
	})
}

// installedPrograms are in the bin/ of an installation.
const installedPrograms = `raftrig fleet aeron-model http-client
	common-client hashiraft-client etcdraft-client dragonboat-client openraft-client braft-client aeron-client etcd-client nats-client
	hashiraft-server etcdraft-server dragonboat-server etcd-server nats-server`

// checkPrograms checks that each name is a static program that prints its own usage.
func checkPrograms(t *testing.T, bin string) {
	t.Helper()
	for name := range strings.FieldsSeq(installedPrograms) {
		f, err := elf.Open(filepath.Join(bin, name))
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
			t.Errorf("%s is not static", name)
		}
		f.Close()

		cmd := exec.Command(filepath.Join(bin, name), "--help")
		cmd.Dir, cmd.Env = t.TempDir(), []string{}
		help, err := cmd.CombinedOutput()
		if !regexp.MustCompile(`(?im)^(usage:\s+)?` + strings.Replace(name, "etcd-server", "etcd", 1) + `\s`).Match(help) {
			t.Errorf("%s is another program (%v):\n%s", name, err, help)
		}
	}
}

// addProductWithoutGo follows docs/adding-a-product.md for a server in another language.
func (u *user) addProductWithoutGo() {
	u.t.Helper()
	if _, err := os.Stat("/usr/bin/python3"); err != nil {
		u.t.Run("product without Go", func(t *testing.T) { t.Skip(err) })
		return
	}
	page, _ := os.ReadFile("docs/adding-a-product.md")
	script := regexp.MustCompile("```\n(cp -r \"\\$\\(raftrig home\\)[^`]*)\n```").FindSubmatch(page)
	if script == nil {
		u.t.Fatal("docs/adding-a-product.md does not copy the installed example")
	}
	u.t.Cleanup(func() { u.run("raftrig ./mystore stop CLUSTER=1; cd mystore; raftrig stop CLUSTER=1", 0, "") })
	u.run(string(script[1])+" RULES=status,replicas THREADS=2 WARMUP=0 MEASURE=0.5s"+evenIfInvalid, 0, "^pystore +closed\n^verify: OK: \n^ok +replicas \n^node 1 stopped$")
	u.run("cd mystore; make up stop CLUSTER=1; ls run/pystore", 0, "^node 1 leads\n^node 1 stopped$")
}

// runFromGo has a copy of this test program call rig.Run, in the user's directory.
func (u *user) runFromGo() {
	u.t.Helper()
	self, err := os.Executable()
	if err == nil {
		err = exec.Command("install", "-D", "-m", "755", self, filepath.Join(u.dir, "../program/test")).Run()
	}
	if err != nil {
		u.t.Fatal(err)
	}
	u.run(callsRun+"=$PWD ../program/test -test.run '^TestRunOutsideACheckout$' -test.v; ls results/hashiraft/*-open-200.json", 0, "^--- PASS: TestRunOutsideACheckout")
}

// callsRun is the variable with the working directory for TestRunOutsideACheckout.
const callsRun = "TEST_CALLS_RUN"

// TestRunOutsideACheckout is the user's program of runFromGo.
func TestRunOutsideACheckout(t *testing.T) {
	if os.Getenv(callsRun) == "" {
		return
	}
	t.Chdir(os.Getenv(callsRun))
	run, err := rig.Run(t.Context(), rig.Config{Product: "hashiraft", Options: map[string]string{"MODE": "open", "RATE": "200", "WARMUP": "0", "MEASURE": "0.5s"}})
	if err != nil || run.Knobs.Mode != "open" {
		t.Fatalf("%+v (%v)", run, err)
	}
}
