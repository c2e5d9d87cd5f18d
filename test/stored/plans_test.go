package stored

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/keep"
)

// replay makes a finished sweep report its stored runs, instead of measuring again.
const replay = "RAFTRIG_REPLAY=1"

// A finished plan is recognised by the command that wrote it, which keeps it when it starts over.
func TestFinishedPlans(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.copy("results/hashiraft", "5c05397/hashiraft")
	c.copy("old", "88d88e6")
	sweep := []string{"env", replay, "make", "-s", "hashiraft.sweep", "RATES=200,400", "REPEATS=1", "WARMUP=0s", "MEASURE=1s"}
	// Both runs of this one are INVALID, which the release wrongly passed.
	said, _ := c.command(append(sweep, "KEYS=10", "READS=0.5")...).CombinedOutput()
	contains(t, string(said), "2 done, seed 4222972966", "chart: results/hashiraft/", "no run is VALID")
	said, err := c.command(append(sweep, "NAME=old", "OUT=old")...).CombinedOutput()
	if contains(t, string(said), "2 done, seed 3117895780"); err != nil {
		t.Errorf("%v: %s", err, said)
	}
	rows := c.read("old/old.csv")
	said, _ = c.command(append(sweep[2:], "NAME=old", "OUT=old", "SETTLE=0")...).CombinedOutput() // it fails without a cluster
	if contains(t, string(said), "2 runs, 0 done"); c.read("old/old.1.csv") != rows {
		t.Errorf("the earlier rows were not kept:\n%s", said)
	}
}

// An interrupted plan continues after the runs that it has.
func TestPlansResume(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.copy("results/hashiraft", "5c05397/hashiraft")
	c.copy("results/choose", "5c05397/choose")
	t.Cleanup(func() { c.run("make", "-s", "hashiraft.clean") })
	t.Cleanup(keep.Files(t))

	// This plan is read, and then refused because the server is another build.
	said, _ := c.command("env", replay, "make", "-s", "hashiraft.faults", "REPEATS=1", "RATE=100", "WARMUP=0s", "MEASURE=1s", "ELECTION_TIMEOUT=500ms", "KEYS=10",
		"FAULTS=1s kill leader for 1s").CombinedOutput()
	contains(t, string(said), "1 done, seed 2710976392")

	// Journals hold absolute paths, and that of choose a hash of .env, which was empty.
	place := strings.NewReplacer("$ROOT", c.dir, "e3b0c442", fmt.Sprintf("%x", sha256.Sum256([]byte(c.env)))[:8])
	for journal, args := range map[string][]string{
		"results/hashiraft/ab.journal": {"hashiraft", "ab", "PAUSE=0s", "SETTLE=0s", "B=-max-append 64",
			"MODE=open", "RATE=200", "WARMUP=0s", "MEASURE=1s", "KEYS=10", "ELECTION_TIMEOUT=500ms"},
		"results/choose/choose.journal": {"choose", "PRODUCTS=hashiraft", "SLO=p99<50ms", "TURNS=8", "PAUSE=0s", "SETTLE=0s", "KEYS=10", "ELECTION_TIMEOUT=500ms"},
	} {
		c.write(journal, place.Replace(c.read(journal)))
		c.resumes(journal, append([]string{bin("raftrig")}, args...))
	}
}

// Each plan of a release continues from the run after which it was interrupted.
func TestInterruptedPlansResume(t *testing.T) {
	t.Parallel()
	journals := map[string]string{
		"ab": "results/hashiraft/ab.journal", "choose": "results/choose/choose.journal",
		"operations": "results/operations/operations.journal", "reproduce": "results/reproduce/reproduce.journal",
		"sweep": "results/hashiraft/interrupted.csv",
	}
	resumePlans(t, "3391215", journals)
	journals["survey"] = "results/compare/compare.journal"
	resumePlans(t, "d9af7b7", journals)
	resumePlans(t, "aefe450", journals)
	journals["choose"], journals["reproduce"] = "results/choose/choose-quick.journal", "results/reproduce/reproduce-quick.journal"
	resumePlans(t, "1ecc5123", journals)
	journals["tune"] = "results/hashiraft/tune-quick.journal"
	resumePlans(t, "ff81f9e2", journals)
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

// resumePlans takes the path of each journal by the name of its command in commands.json.
func resumePlans(t *testing.T, release string, journals map[string]string) {
	for name, journal := range journals {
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
			} else {
				// An interruption leaves a journal without its last lines.
				lines := slices.Collect(strings.Lines(c.read(journal)))
				c.write(journal, strings.Join(lines[:len(lines)-1], ""))
			}
			c.resumes(journal, append(private, argv...))
		})
	}
}

// resumes runs a command until it has added a run to its journal, or has ended.
func (c *checkout) resumes(journal string, argv []string) {
	t, before := c.t, c.read(journal)
	// A second name keeps the journal, which is removed when the plan ends.
	kept := journal + ".kept"
	if err := os.Link(c.path(journal), c.path(kept)); err != nil {
		t.Fatal(err)
	}
	now := func() string {
		if text, err := os.ReadFile(c.path(journal)); err == nil {
			return string(text)
		}
		return c.read(kept)
	}
	cmd, out := c.command(argv...), must(os.Create(c.path("out")))
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	for deadline := time.Now().Add(3 * time.Minute); now() == before && time.Now().Before(deadline); {
		select {
		case <-ended:
			deadline = time.Time{}
		case <-time.After(50 * time.Millisecond):
		}
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	<-ended
	// The server may be another build than the one that made the stored runs. A plan that has
	// read them notices this, and refuses to mix them.
	refused := otherBuild.MatchString(c.read("out"))
	if after := now(); !refused && (!strings.HasPrefix(after, before) || after == before) {
		t.Errorf("%s was not continued:\n%s\n%s", journal, after, c.read("out"))
	}
}

var otherBuild = regexp.MustCompile(`(changed|other).*\b(program|version|build)\b|build.*changed`)
