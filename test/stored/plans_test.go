package stored

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/keep"
)

// A finished plan is read by the report page, and kept by the command that measures it again.
func TestFinishedPlans(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.copy("results/hashiraft", "5c05397/hashiraft")
	c.copy("results/old", "88d88e6")
	c.run(bin("raftrig"), "sweep", "report", "-o", "page.html", "results")
	contains(t, c.read("page.html"), "sweep stop RATES=200,400 REPEATS=1 KEYS=10 MEASURE=1s READS=0.5 WARMUP=0s",
		"sweep stop RATES=200,400 REPEATS=1 WARMUP=0s MEASURE=1s NAME=old")
	for dir, name := range map[string]string{"results/hashiraft/": "sweep", "results/old/": "old"} {
		rows, plan := c.read(dir+name+".csv"), c.read(dir+name+".plan")
		// The command fails without a cluster.
		said, _ := c.command("make", "-s", "hashiraft.sweep", "RATES=200,400", "REPEATS=1", "NAME="+name, "OUT="+dir, "SETTLE=0").CombinedOutput()
		contains(t, string(said), "2 runs, 0 done")
		if c.read(dir+name+".1.csv") != rows || c.read(dir+name+".1.plan") != plan {
			t.Errorf("%s: the earlier rows and plan were not kept:\n%s", name, said)
		}
	}
}

// The journals of this release have no list of settings.
func TestOldestPlansStartAgain(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.copy("results/hashiraft", "5c05397/hashiraft")
	c.copy("results/choose", "5c05397/choose")
	t.Cleanup(func() { c.run("make", "-s", "hashiraft.clean") })
	t.Cleanup(keep.Files(t))
	c.startsAgain(bin("raftrig"), "hashiraft", "ab", "B=-max-append 64", "MODE=open", "RATE=200")
	c.startsAgain(bin("raftrig"), "choose", "PRODUCTS=hashiraft", "SLO=p99<50ms", "TURNS=8")
}

// Each unfinished plan of a release starts again with the command that began it, and keeps its files.
func TestInterruptedPlansStartAgain(t *testing.T) {
	t.Parallel()
	plans := []string{"ab", "choose", "operations", "reproduce", "sweep"}
	restartPlans(t, "3391215", plans)
	plans = append(plans, "survey")
	for _, release := range []string{"d9af7b7", "aefe450", "1ecc5123"} {
		restartPlans(t, release, plans)
	}
	restartPlans(t, "ff81f9e2", append(plans, "tune"))
}

// storedCommands returns the command lines that wrote a release's plans and JSON results, by name.
func storedCommands(release string) (commands map[string][]string) {
	if err := json.Unmarshal(contents("testdata/"+release+"/commands.json"), &commands); err != nil {
		panic(err)
	}
	return commands
}

// storedCommand returns one of them, and skips the test if this host cannot run it.
func storedCommand(t *testing.T, release, name string) []string {
	argv := storedCommands(release)[name]
	if argv[1] == "compare" { // it emulates a network
		capability.Require(t, capability.Network)
	}
	argv[0] = bin(argv[0])
	return argv
}

// restartPlans takes the names of commands in commands.json.
func restartPlans(t *testing.T, release string, plans []string) {
	for _, name := range plans {
		t.Run(release+"/"+name, func(t *testing.T) {
			c, argv := releasedResults(t, release), storedCommand(t, release, name)
			// The plans name the default addresses, which a network namespace leaves free.
			private := []string{"unshare", "--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}
			if out, err := c.command(append(private, "true")...).CombinedOutput(); err != nil {
				t.Skipf("cannot create a network namespace: %v: %s", err, out)
			}
			t.Cleanup(func() { c.run(bin("raftrig"), "hashiraft", "clean") })
			t.Cleanup(keep.Files(t))
			if name == "sweep" {
				argv = slices.Concat(argv[:2], []string{"up"}, argv[2:], []string{"NAME=interrupted", "RATES=2000,3000,4000", "ELECTION_TIMEOUT=500ms"})
			}
			c.startsAgain(append(private, argv...)...)
		})
	}
}

// files returns the contents of the results by their paths.
func (c *checkout) files() map[string]string {
	files := map[string]string{}
	for _, path := range must(filepath.Glob(c.path("results/*/*"))) {
		if data, err := os.ReadFile(path); err == nil { // it may be a folder
			files[path] = string(data)
		}
	}
	return files
}

// startsAgain runs a command until it has begun a new plan. Every stored file must then still exist,
// perhaps under a new name.
func (c *checkout) startsAgain(argv ...string) {
	t, before := c.t, c.files()
	begun := func() bool {
		return slices.ContainsFunc(must(filepath.Glob(c.path("results/*/*.journal"))), func(path string) bool {
			journal, _ := os.ReadFile(path) // a finished plan removes it
			return len(journal) > 0 && string(journal) != before[path]
		})
	}
	cmd, out := c.command(argv...), must(os.Create(c.path("out")))
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	started := false
	for deadline := time.Now().Add(3 * time.Minute); !started && time.Now().Before(deadline); started = begun() {
		select {
		case <-ended:
			deadline = time.Time{}
		case <-time.After(50 * time.Millisecond):
		}
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	<-ended
	if !started {
		t.Errorf("no plan was begun:\n%s", c.read("out"))
	}
	after := slices.Collect(maps.Values(c.files()))
	for path, contents := range before {
		if !slices.Contains(after, contents) {
			t.Errorf("%s was lost:\n%s", path, c.read("out"))
		}
	}
}
