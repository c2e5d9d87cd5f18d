package test

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// firstBlocks returns the lines of each code block above the README's limits.
func firstBlocks(t *testing.T) (blocks [][]string) {
	t.Helper()
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	usage, _, _ := strings.Cut(string(text), "\n## Limits")
	for _, block := range fenceRE.FindAllString(usage, -1) {
		lines := strings.Split(block, "\n")
		blocks = append(blocks, lines[1:len(lines)-1])
	}
	return blocks
}

// quickStart returns their commands without the comments.
func quickStart(t *testing.T) (commands []string) {
	t.Helper()
	for _, line := range slices.Concat(firstBlocks(t)...) {
		if command, _, _ := strings.Cut(line, "#"); strings.TrimSpace(command) != "" {
			commands = append(commands, strings.TrimSpace(command))
		}
	}
	return commands
}

// The first two blocks are for this host, and the next one is for EC2.
func TestLocalCommandsStateTimes(t *testing.T) {
	readsRepository(t)
	timeRE := regexp.MustCompile(`# ([1-5] min|[1-9]\d? s)\b|^make test +# \d+ min\b`)
	for _, line := range slices.Concat(firstBlocks(t)[:2]...) {
		if !timeRE.MatchString(line) {
			t.Errorf("%q: begin its comment with a time of at most 5 min, or move it further down", line)
		}
	}
}

// quickStep is how TestInstall runs the quick-start command that begins with prefix.
type quickStep struct {
	prefix string
	// script has %s for the command as written, and appends what scales it down.
	script string
	status int
	want   string
}

// evenIfInvalid accepts the exit status of a run on a busy host.
const evenIfInvalid = " || [ $? = 3 ]"

var quickSteps = []quickStep{
	// make exits with 2 after an INVALID run, so the output has to show the success.
	{"make compare", "%s PRODUCTS=hashiraft RATE=200 WINDOW=1s || [ $? = 2 ]", 0, `^product +at 20/s +at 200/s +ceiling\b` + "\n^hashiraft  .*(/s|INVALID) \n^wrote results/report.html"},
	{"make demo", "%s WARMUP=0 MEASURE=0.5s", 0, "^open the report: /.*/clone/results/report.html$"},
	// The suite that contains this test has run it on all packages.
	{"make test", "%s TESTRUN='go run -trimpath ./internal/dev/testrun -packages ./internal/render/cell'", 0, `^DONE [1-9]\d* tests`},
	// make demo has built from nothing. The other servers and clients need not be linked twice.
	{"make install", `cp -Rn "$BUILT"/{*-server,*-client,etcd-build,nats-build} bin 2>/dev/null || :; %s`, 0, "^installed /.*/prefix/.local/bin/raftrig$"},
	{"raftrig choose", "%s PRODUCTS=dragonboat ONLY=crashes ELECTION_TIMEOUT=1s FLAGS='" + lenient + "'" + evenIfInvalid, 0, `^dragonboat\b`},
	{"raftrig compare", "%s RAFT_GROUPS=2 ONLY=idle WINDOW=1s" + evenIfInvalid, 0, `^dragonboat +2 `},
	{"raftrig faults", "%s PRODUCTS=etcd REPEATS=1 RATE=100 WARMUP=1s MEASURE=1s FAULTS='calm pause follower for 100ms'" + evenIfInvalid, 0, "^pause follower for 100ms "},
	{"raftrig hashiraft up", "%s RATE=200 WARMUP=0 MEASURE=0.5s" + evenIfInvalid, 0, "^hashiraft  open  200/s\n^node 3 stopped$"},
	// This user has no Go. TestPullRequest in internal/study/commands runs ab with a folder from a checkout.
	{"raftrig hashiraft ab", "%s", 1, "go is not on the PATH"},
	// TestTune runs a whole search.
	{"raftrig hashiraft tune", `%s >tune.log 2>&1 & until grep -qs '^round 1: start' tune.log; do kill -0 $!; sleep 0.2; done; kill $!; wait $! || :; cat tune.log; rm tune.log`,
		0, "^goal: throughput; settings: -max-append\nrun the same command to resume"},
	{"raftrig etcd diagnose", "raftrig etcd up; trap 'raftrig etcd stop' EXIT; %s MEASURE=1s", 0, "^etcd v.* wrote nothing\n^cause: "},
	{"raftrig etcd client", "raftrig etcd up; trap 'raftrig etcd stop' EXIT; %s THREADS=2 WARMUP=0 MEASURE=0.5s" + evenIfInvalid, 0, "^etcd  closed\n^verdict: "},
	{"raftrig doctor", "%s", 0, "^  etcd +ok$\n^  nats +ok$"},
	{prefix: "raftrig ./mystore"}, // describeWithoutGo makes that folder and runs it
	// These have no script, because TestSequence in deploy runs them against an emulated EC2.
	{prefix: "make deploy"}, {prefix: "cd braft"}, {prefix: "make node-rtt"}, {prefix: "make destroy"},
}

// user types commands into a shell, with an inventory that no other test has.
type user struct {
	t   *testing.T
	dir string
	env []string
	as  *syscall.Credential
}

func newUser(t *testing.T, dir string, env []string) *user {
	inventory, _ := onThisHost(3)
	return &user{t: t, dir: dir, env: append(env, strings.Fields(inventory)...)}
}

func (u *user) run(script string, status int, want string) string {
	u.t.Helper()
	cmd, out := exec.Command("bash", "-ec", script), new(bytes.Buffer)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = u.dir, u.env, out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: u.as}
	return expect(u.t, cmd, out.String, status, want)
}

var endpointsRE = regexp.MustCompile(`ENDPOINTS=\S+`)

// quickStart runs the README's commands that begin with program.
func (u *user) quickStart(program string) {
	u.t.Helper()
	for _, command := range quickStart(u.t) {
		if step := stepFor(u.t, command); step.script != "" && strings.HasPrefix(command, program) {
			// The user's own cluster takes the place of the README's example host.
			command = endpointsRE.ReplaceAllLiteralString(command, "ENDPOINTS=$NODE1:2379")
			u.run(strings.Replace(step.script, "%s", command, 1), step.status, step.want)
		}
	}
}

// stepFor fails the test if the README has a command that no step covers.
func stepFor(t *testing.T, command string) quickStep {
	t.Helper()
	for _, step := range quickSteps {
		if strings.HasPrefix(command, step.prefix) {
			return step
		}
	}
	t.Fatalf("the README's %q is not tested: add it to quickSteps", command)
	return quickStep{}
}

func TestQuickStartIsCovered(t *testing.T) {
	readsRepository(t)
	used := map[string]bool{}
	for _, command := range quickStart(t) {
		used[stepFor(t, command).prefix] = true
	}
	if len(used) != len(quickSteps) {
		t.Errorf("the README has only these of quickSteps: %v", used)
	}
}
