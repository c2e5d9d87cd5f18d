package commands

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/internal/testkit/noise"
	"raftrig/internal/testkit/short"
)

// repository is one that has copied the workflow.
type repository struct {
	// create fills the current folder, and plant makes each write take 200 ms longer.
	create, plant string
	// env replaces variables of the workflow.
	env   []string
	needs []capability.Need
}

var repositories = map[string]repository{
	"library": {
		create: `cp -r "$(go list -C "$SOURCE" -m -f '{{.Dir}}' github.com/hashicorp/raft)/." . && chmod -R u+w .`,
		plant:  `sed -i '/^func (r \*Raft) dispatchLogs(/a time.Sleep(200 * time.Millisecond)' raft.go`,
	},
	"server": {
		create: `mkdir bench && cp "$SOURCE"/test/testdata/joining/server.py . &&
			sed -e 's|^include .*|include $(shell raftrig home)/common.mk|' -e 's|^JOIN_CMD.*|HTTP_JOIN := POST /join {addr}:$(PORT)|' \
				"$SOURCE"/test/testdata/joining/Makefile >bench/Makefile`,
		plant: `sed -i 's|^\( *\)state\[path\] = body|&; threading.Event().wait(0.2)|' server.py`,
		env:   []string{"PRODUCT=./new/bench", "BUILD_COMMAND=install -D server.py bin/server", "BUILT_PROGRAM=bin/server"},
		needs: []capability.Need{capability.Debian("python3", "python3")},
	},
}

// The workflow's own commands run on a pull request, with the fewest and shortest runs.
func TestPullRequest(t *testing.T) {
	short.Skip(t, "a real cluster")
	conclusions := map[int]string{0: "B is within the threshold", exit.Invalid: "is undecided", exit.Missed: "B exceeds the threshold"}
	for _, name := range slices.Sorted(maps.Keys(repositories)) {
		repo := repositories[name]
		for _, c := range []struct {
			name, change string
			want         []int
		}{
			{"planted", repo.plant + " && ! git diff --quiet", []int{exit.Missed}},
			{"unchanged", "true", []int{0, exit.Invalid}}, // so few pairs seldom decide
		} {
			t.Run(name+"-"+c.name, func(t *testing.T) {
				capability.Require(t, repo.needs...)
				status, summary, log := newRunner(t, repo, c.change).runWorkflow()
				conclusion, known := conclusions[status]
				if !known || !strings.Contains(summary, conclusion) || !strings.Contains(summary, "| figure | A median | B median |") || !strings.Contains(log, "pair 7 of 7") {
					t.Fatalf("exit status %d with the summary\n%s\nand the log\n%s", status, summary, log)
				}
				// One stalled run in seven pairs leaves a slowdown undecided, but no noise may let it pass.
				if !slices.Contains(c.want, status) {
					noise.ErrorfIf(t, status != 0 && strings.Contains(summary, "runs are INVALID"), "exit status %d, want %v:\n%s", status, c.want, log)
				}
			})
		}
	}
}

// runner is the workspace of a CI job.
type runner struct {
	t     *testing.T
	dir   string
	env   []string
	steps []string
}

// newRunner does the work of the workflow's checkouts, for a pull request with the given change.
func newRunner(t *testing.T, repo repository, change string) *runner {
	source, _ := filepath.Abs("../../..")
	text, err := os.ReadFile(filepath.Join(source, "sweep/pull-request.yml"))
	if err != nil {
		t.Fatal(err)
	}
	var workflow struct {
		Jobs map[string]struct {
			Env   map[string]string
			Steps []struct{ Run string }
		}
	}
	if err := yaml.Unmarshal(text, &workflow); err != nil {
		t.Fatal(err)
	}
	r, job := &runner{t: t, dir: t.TempDir(), env: os.Environ()}, workflow.Jobs["ab"]
	for _, step := range job.Steps {
		if step.Run != "" {
			r.steps = append(r.steps, step.Run)
		}
	}
	for name, value := range job.Env {
		r.env = append(r.env, name+"="+value)
	}
	r.env = slices.Concat(r.env, repo.env, []string{
		"OPTIONS=" + job.Env["OPTIONS"] + " PAIRS=7 THREADS=1 WARMUP=0s MEASURE=0.5s PAUSE=0s",
		"SOURCE=" + source, "TMPDIR=" + r.dir, "GITHUB_STEP_SUMMARY=" + filepath.Join(r.dir, "summary"), "MAKEFLAGS=", "MAKELEVEL=",
	})
	net := fmt.Sprintf("127.%d.%d", 100+rand.IntN(100), rand.IntN(256))
	inventory := fmt.Sprintf("NODE1=%[1]s.1 NODE2=%[1]s.2 NODE3=%[1]s.3 CLIENT=%[1]s.4", net)
	checkouts := `mkdir raftrig new
		git -C "$SOURCE" ls-files -z | tar -C "$SOURCE" --null -T - -c | tar -C raftrig -x
		printf '%s\n' ` + inventory + ` | tee .env >raftrig/.env
		commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m "$1"; }
		cd new && git init -q && ` + repo.create + ` && commit base && ` + change + ` && commit change`
	if status, log := r.bash(checkouts); status != 0 {
		t.Fatalf("the checkouts ended with status %d: %s", status, log)
	}
	return r
}

// bash runs a step as GitHub Actions does, which is without pipefail.
func (r *runner) bash(script string) (status int, log string) {
	cmd := exec.Command("bash", "-e", "-c", script)
	cmd.Dir, cmd.Env = r.dir, r.env
	out, _ := cmd.CombinedOutput()
	return cmd.ProcessState.ExitCode(), string(out)
}

// runWorkflow returns the status and the log of the last step that ran.
func (r *runner) runWorkflow() (status int, summary, log string) {
	for _, step := range r.steps {
		if status, log = r.bash(step); status != 0 {
			break
		}
	}
	text, _ := os.ReadFile(filepath.Join(r.dir, "summary")) // a job that fails early has none
	r.t.Logf("exit status %d\n%s", status, text)
	return status, string(text), log
}
