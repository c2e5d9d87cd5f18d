package test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// settle lets the file system's clock pass the last change. No build is noted in the tick of one.
func settle() { time.Sleep(40 * time.Millisecond) }

// sh runs a script in the root.
func (r *root) sh(script string) string {
	r.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), r.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// editInPlace is a script that replaces text, and keeps the file's inode and modification time.
func editInPlace(file, old, new string) string {
	return "cp -p " + file + " was; sed s/" + old + "/" + new + "/ was >" + file + "; touch -r was " + file
}

// A user's product has its own module, and a library outside of it. go builds only after a change, and
// after every change.
func TestOutdatedGoProgramsAreRebuilt(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	r.env = []string{"PATH=" + r.path("path") + ":" + os.Getenv("PATH"), "GOWORK=", "GOENV=" + r.path("go-env")}
	const library = "package lib\nconst Word = "
	for name, text := range map[string]string{
		"path/go": "#!/bin/sh\ncase $1 in build) echo >>" + r.path("builds") + ";; env) [ $2 != GOMOD ] || cat " + r.path("toolchain") + ";; esac\n" +
			realGo + ` "$@" || exit` + "\n[ $1 != build ] || sh " + r.path("meanwhile"),
		"toolchain": "", "meanwhile": "", "builds": "",
		"mine/Makefile":           "PRODUCT := mine\ninclude ../common.mk\nserver:\n\t@$(call go-programs,bin/mine-server bin/mine-client)\n",
		"mine/go.mod":             "module raftrig\ngo 1.27\nrequire lib v0.0.0\nreplace lib => \"../a [lib]\"\n",
		"mine/record/record.go":   "package record\nvar Commit string\n",
		"mine/client/main.go":     "package main\nimport \"raftrig/record\"\nfunc main() { println(record.Commit) }\n",
		"mine/server/texts/a.txt": "text1",
		"mine/server/tagged.go":   "//go:build tagged\npackage main\nfunc init() { print(\"tagged \") }\n",
		"mine/server/main.go": `package main
			import ("embed"; "lib")
			//go:embed texts
			var texts embed.FS
			func main() {
				all, _ := texts.ReadDir("texts")
				text, _ := texts.ReadFile("texts/a.txt")
				println("main1", lib.Word, string(text), len(all))
			}`,
		"a [lib]/go.mod": "module lib\n", "a [lib]/lib.go": library + `"lib1"`,
		"fork/go.mod": "module lib\n", "fork/lib.go": library + `"fork"`,
		"other/go.mod": "module lib\n", "other/lib.go": library + `"other"`,
	} {
		r.write(name, text, 0o755)
	}
	// builds reports whether make has called go build.
	builds := func(options ...string) bool {
		t.Helper()
		r.write("builds", "", 0o644)
		settle()
		r.make(true, "", append([]string{"-C", "mine", "server"}, options...)...)
		return r.sh("wc -l <builds") != "0"
	}
	for _, c := range []struct{ name, change, want string }{
		{"first build", "", "main1 lib1 text1 1"},
		{"source with its old time", editInPlace("mine/server/main.go", "main1", "main2"), "main2 lib1 text1 1"},
		{"library", editInPlace("'a [lib]/lib.go'", "lib1", "lib2"), "main2 lib2 text1 1"},
		{"embedded file", editInPlace("mine/server/texts/a.txt", "text1", "text2"), "main2 lib2 text2 1"},
		{"added embedded file", "touch -d 2001-01-01 mine/server/texts/b.txt", "main2 lib2 text2 2"},
		{"added source", `echo 'package main; func init() { print("added ") }' >was; touch -d 2001-01-01 was; mv was mine/server/b.go`, "added main2 lib2 text2 2"},
		{"removed source", "rm mine/server/b.go", "main2 lib2 text2 2"},
		{"go.mod", editInPlace("mine/go.mod", "'a .lib.'", "fork"), "main2 fork text2 2"},
		{"go.work", `printf 'go 1.27\nuse ./mine\nreplace lib => ./other\n' >go.work`, "main2 other text2 2"},
		{"replaced folder", "mv other other.old; mv fork other", "main2 fork text2 2"},
		{"toolchain", "echo next >toolchain", "main2 fork text2 2"},
		{"replaced program", "cp bin/mine-client bin/mine-server", "main2 fork text2 2"},
	} {
		r.sh(c.change)
		if !builds() || r.sh("bin/mine-server") != c.want {
			t.Fatalf("%s: the server prints %q, want %q from a new build", c.name, r.sh("bin/mine-server"), c.want)
		}
		if builds() {
			t.Fatalf("%s: go builds again", c.name)
		}
	}
	if builds("COMMIT=abc"); r.sh("bin/mine-client") != "abc" {
		t.Error("the client has the old commit")
	}
	if builds("GOFLAGS=" + os.Getenv("GOFLAGS") + " -tags=tagged"); !strings.HasPrefix(r.sh("bin/mine-server"), "tagged") {
		t.Error("the server lacks the new flag")
	}
	r.write("meanwhile", "sed -i s/main2/main3/ "+r.path("mine/server/main.go"), 0o644)
	builds()
	r.write("meanwhile", "", 0o644)
	if !builds() || !strings.HasPrefix(r.sh("bin/mine-server"), "main3") {
		t.Error("a change during the build is lost")
	}
	r.sh("echo broken >>mine/server/main.go")
	for range 2 {
		r.make(false, "main.go", "-C", "mine", "server")
	}
}

// A server that is checked with the programs is still rebuilt, and only once.
func TestServerIsBuiltWithThePrograms(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	r.link()
	r.write("scripts/go-programs.sh", "#!/bin/sh\nshift 3; echo \"[$*]\"\n", 0o755)
	const programs = "[bin/raftrig bin/fleet bin/hashiraft-client"
	expect := func(want string, args ...string) {
		t.Helper()
		if got := r.make(true, "", append([]string{"-C", "hashiraft", "-o", "known"}, args...)...); got != want {
			t.Errorf("make %v builds\n%swant\n%s", args, got, want)
		}
	}
	expect(programs+"]\n[bin/hashiraft-server]\n", "build")
	r.write("bin/hashiraft-server", "", 0o755)
	expect(programs+" bin/hashiraft-server]\n", "build")
	expect(programs+"]\n[bin/hashiraft-server]\n", "programs", "build")
	expect(programs+"]\n", "measurer", "ENDPOINTS=a:1")
}

// The tools are doubles that, like the real ones, build only from sources that are newer than their output.
func TestOutdatedServersAreRebuilt(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	r.env = []string{"PATH=" + r.path("path") + ":" + os.Getenv("PATH"), "BRAFT_PREFIX=" + r.dir, "BRAFT_SERVER=", "BIN=" + r.path("bin")}
	for name, text := range map[string]string{
		"scripts/built.sh": "", "path/go": "", "path/c++": "", "path/protoc": "", "path/java": "", "path/javac": "", "include/brpc/server.h": "", "include/braft/raft.h": "",
		"path/compile": `mkdir -p ${2%/*}; [ -z "$(find $1 -type f -newer $2 2>&1)" ] || cat $1/* >$2`,
		"path/cargo":   "f=$BIN/openraft-build/release/openraft-server; case $1 in clean) rm -f $f;; build) compile server/src $f;; esac",
		"path/mvn": `for a; do case $a in -DoutputFolder=*) to=${a#*=};; esac; done
			compile server/src/main $to/classes; cp $to/classes $to/server.jar; cp $to/classes $to/aeron-server.jar`,
		"path/cmake": `printf 'braft-server:\n\t@compile %s ./object; cmp -s object $(BIN)/$@ || cp object $(BIN)/$@' $PWD/server >$4/Makefile`,

		"openraft/server/Cargo.toml": "", "openraft/server/Cargo.lock": "", "aeron/server/pom.xml": "", "aeron/server/jvm.sh": "",
		"ratis/server/pom.xml": "", "gateway/java/pom.xml": "", "gateway/java/jvm.sh": "", "gateway/java/src/main/a": "",
	} {
		r.write(name, "#!/bin/sh\n"+text+"\n", 0o755)
	}
	for server, sources := range map[string]string{"openraft-server": "src", "braft-server": ".", "aeron-server.jar": "src/main", "ratis-server.jar": "src/main"} {
		product, _, _ := strings.Cut(server, "-")
		sources = product + "/server/" + sources
		expect := func(change, want string) {
			t.Helper()
			r.sh(change)
			settle()
			r.make(true, "", "-C", product, "server")
			if got := r.sh("cat bin/" + server); got != want {
				t.Errorf("%s after %s: %q, want %q", server, change, got, want)
			}
			settle()
		}
		expect("mkdir -p "+sources+"; printf old >"+sources+"/a; printf er >"+sources+"/b", "older")
		expect(editInPlace(sources+"/a", "old", "new"), "newer")
		if strings.HasSuffix(server, ".jar") { // Cargo and CMake notice a removal themselves
			expect("rm "+sources+"/b", "new")
		}
	}
}
