package test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/private"
	"raftrig/internal/text/secret"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// marked is the password that no output may contain. The record in testdata, of release aefe450, has it too.
const marked = "hunter2"

// secretStep is a command line of raftrig, in which | separates further arguments that have
// spaces. Its output or files must match want, which shows that it did its work.
type secretStep struct{ line, want string }

const (
	etcdSecret      = " ELECTION_TIMEOUT=500ms|SERVER_FLAGS=--discovery-password " + marked + " --log-level info"
	hashiraftSecret = " ELECTION_TIMEOUT=500ms SERVER_FLAGS=-cpuprofile=password=" + marked
	shortLoad       = " WARMUP=0 MEASURE=1s IDLE=kernel"
	maskedSetting   = `discovery-password\W+REDACTED`
	// These begin a line that would take minutes, and say when it is interrupted.
	untilStart  = "(first node) "
	untilRecord = "(first run) "
)

// secretSteps share a root within each group.
var secretSteps = map[string][]secretStep{
	"cluster": {
		{"etcd up status leader client verify logs N=-1 THREADS=2" + shortLoad + etcdSecret, `(?s)` + maskedSetting + `.*logging in with REDACTED`},
		{"etcd status FORMAT=json", maskedSetting},
		{"etcd start ELECTION_TIMEOUT=500ms|SERVER_FLAGS=--discovery-password " + marked + "x", `without "REDACTED"`},
		{"etcd stop up SERVER_FLAGS=--no-such-password=" + marked, "exited during startup|died"},
	},
	"refused": {
		{"etcd sweep FOREIGN=1 RATES=200 ENDPOINTS=http://root:" + marked + "@127.0.0.1:1", "set LOGIN.*\nstatus 2"},
		{"etcd sweep RATES=200 LOGIN=root:" + marked, "it names a file.*\nstatus 2"},
		{"etcd leader LOGIN=" + marked, "it names a file.*\nstatus 2"},
		{"etcd leader MONITOR_AT=http://root:" + marked + "@127.0.0.1:1", "MONITOR_AT.*\nstatus 2"},
		{"etcd SERVER_FLAGS=--discovery-password " + marked, "REDACTED.*\nstatus 2"},
	},
	"old": {
		{"record show old/run.json.gz", "status 0"},
		{"record table old/run.json.gz", "status 0"},
		{"record costs old/run.json.gz", "status 0"},
		{"record bench old/run.json.gz", maskedSetting},
		{"submit RECORD=old/run.json.gz FORMAT=json", "holds a secret"},
		{"sweep report -private -site site old/runs.tar.gz", maskedSetting},
		{"sweep report -o page.html old/runs.csv", "status 0"},
		{"sweep zone -format json old/runs.csv", "status [03]"},
		{"sweep compare old/runs.csv old/run.json.gz", "sweep compare|what changed"},
		{"sweep faults -format json old/run.json.gz", "pause"},
		{"sweep timeline old/run.json.gz", "status 0"},
		{"predict PRODUCTS=etcd RECORDS=old/runs.tar.gz", "etcd"},
	},
	"running": {
		{"etcd build push restart transfer-leader signal TO=1 SIG=CONT" + etcdSecret, "status 0"},
		{"etcd diagnose MEASURE=1s FORMAT=json", "diagnosis"},
		{"etcd sweep timeline RATES=100 REPEATS=1 PAUSE=0" + shortLoad, maskedSetting},
		{"etcd agree THREADS=2 PAUSE=0" + shortLoad, "status [013]"},
		{untilRecord + "etcd stall RATE=100 THREADS=2 PAUSE=0 WARMUP=0", ""},
		{untilRecord + "etcd edge PAUSE=0" + shortLoad, ""},
		{"report SITE=site", "status 0"},
		{"etcd cleanup pull clean FOREIGN=1", "status 0"},
	},
	"faults": {
		{"etcd faults REPEATS=1 RATE=100" + shortLoad + etcdSecret + "|FAULTS=0.5s pause leader for 200ms", "REDACTED --log-level info hmac:"},
		{"etcd faults REPEATS=1 RATE=100" + shortLoad + etcdSecret + " --discovery-user " + marked + "|FAULTS=0.5s pause leader for 200ms", "holds another plan"},
		{"faults PRODUCTS=etcd NAME=all REPEATS=1 RATE=100" + shortLoad + etcdSecret + "|FAULTS=0.5s pause leader for 200ms", "pause leader.*\n(?s:.*)status [03]"},
	},
	"search":      {{"./example faults FAULTS=random ROUNDS=1 REDUCE=0 ONLY=pause SEED=1 SERVER_BIN=./example-server|SERVER_FLAGS=-lose 20 password=" + marked, `original/.*\.log\nlogging in with REDACTED`}},
	"ab":          {{"etcd ab PAIRS=7 THREADS=2 PAUSE=0 B=--discovery-user=root:" + marked + shortLoad + etcdSecret, "asked for.*REDACTED"}},
	"tune":        {{"etcd tune QUICK=1 PAIRS=7 RUNS=3 THREADS=2 TRY=--discovery-user=root:" + marked + shortLoad + etcdSecret, "round 1: --discovery-user=.*REDACTED"}},
	"compare":     {{untilRecord + "compare PRODUCTS=etcd,hashiraft|SERVER_FLAGS=etcd@--discovery-password " + marked + " hashiraft@-max-append 7", "etcd@--discovery-password REDACTED hmac:.*hashiraft@-max-append 7"}},
	"choose":      {{untilRecord + "choose PRODUCTS=etcd SLO=p99<1s" + etcdSecret, maskedSetting}},
	"figures":     {{untilRecord + "figures PRODUCTS=etcd ONLY=throughput" + etcdSecret, maskedSetting}},
	"operations":  {{untilRecord + "operations PRODUCTS=etcd CLUSTER=3 ONLY=spike STATE=1M RATE=100" + etcdSecret, maskedSetting}},
	"reproduce":   {{"reproduce PRODUCTS=hashiraft ONLY=sweep SCALE=0.002 POINTS=2 PAUSE=0" + shortLoad + hashiraftSecret, "options .*REDACTED"}},
	"power":       {{"etcd power ROUNDS=1" + etcdSecret, maskedSetting}, {untilRecord + "power PRODUCTS=etcd ROUNDS=1" + etcdSecret, ""}},
	"demo":        {{"demo" + shortLoad + hashiraftSecret, `"SERVER_FLAGS="`}},
	"calm":        {{untilStart + "calm" + hashiraftSecret, ""}}, // it would wait for an idle host
	"conformance": {{"hashiraft up conformance stop FRONTEND=common RULES=status" + hashiraftSecret, "status 0"}},
}

// withoutServers are the root commands that refuse server options.
var withoutServers = strings.Fields("recheck doctor plan deploy extend env destroy node-rtt partition heal build clean version")

func TestEveryCommandIsSearchedForSecrets(t *testing.T) {
	covered := map[bool][]string{false: slices.Clone(withoutServers)} // by whether they are a product's
	for _, steps := range secretSteps {
		for _, step := range steps {
			if words := strings.Fields(strings.TrimPrefix(strings.TrimPrefix(step.line, untilRecord), untilStart)); option.IsCommand(words[0]) || words[0] == "fleet" || words[0] == "record" {
				covered[false] = append(covered[false], words[0])
			} else {
				covered[true] = append(covered[true], words...)
			}
		}
	}
	for ofProduct, commands := range map[bool][]option.Command{false: option.RootCommands, true: option.ProductCommands} {
		for _, c := range commands {
			if !slices.Contains(covered[ofProduct], c.Name) {
				t.Errorf("add %s to secretSteps", c.Name)
			}
		}
	}
	for _, name := range withoutServers {
		if option.Lookup("SERVER_FLAGS").AppliesTo(name) {
			t.Errorf("move %s to secretSteps", name)
		}
	}
}

var systems = sync.OnceValue(func() error {
	if out, err := exec.Command("make", "-s", "etcd.build", "nats.build", "example.build").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
})

// newSystems is newCluster with etcd, NATS and the example. It also returns the nodes' addresses.
func newSystems(t *testing.T, cluster int) (*root, []string) {
	inventory, nodes := onThisHost(3)
	r := newCluster(t, fmt.Sprintf("%sCLUSTER=%d\n", inventory, cluster))
	if err := systems(); err != nil {
		t.Fatal(err)
	}
	r.env = append(r.env, "XDG_CONFIG_HOME="+t.TempDir(), "ETCD_SERVER=bin/etcd-server", "NATS_SERVER=bin/nats-server")
	r.cleanAtEnd("etcd.clean", "nats.clean")
	return r, nodes
}

func TestSecrets(t *testing.T) {
	t.Parallel()
	for name, steps := range secretSteps {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := newSystems(t, 1)
			for _, server := range []string{"etcd-server", "example-server"} { // these log the password without its name
				r.write(server, fmt.Sprintf("#!/bin/sh\necho logging in with %s >&2\nexec %s \"$@\"\n", marked, r.path("bin/"+server)), 0o755)
			}
			r.env = append(r.env, "ETCD_SERVER=etcd-server")
			switch name {
			case "old":
				r.writeOldFiles()
			case "faults":
				r.env = append(r.env, "RAFTRIG_REPLAY=1") // a finished plan is compared with the stored one, as an interrupted one is
			case "reproduce":
				if err := os.CopyFS(r.path("sweep/published"), os.DirFS("sweep/published")); err != nil {
					t.Fatal(err)
				}
			case "power":
				capability.Require(t, capability.Network, capability.FUSE)
			case "search", "compare", "operations":
				capability.Require(t, capability.Network)
			}
			for _, step := range steps {
				output := r.runLine(step.line)
				all := output + r.written()
				if at := strings.Index(all, marked); at >= 0 {
					file, _, _ := strings.Cut(all[max(0, strings.LastIndex(all[:at], "file: ")):], "\n")
					t.Fatalf("%s shows the password (%s): %s", step.line, file, all[max(0, at-200):at+len(marked)])
				}
				if !regexp.MustCompile(step.want).MatchString(all) {
					t.Errorf("%s: no %q in its files or in\n%.3000s", step.line, step.want, output)
				}
			}
		})
	}
}

// writeOldFiles puts the password into a record, an archive and a CSV file.
func (r *root) writeOldFiles() {
	const source = "test/testdata/password-in-record.json.gz"
	data, err := os.ReadFile(source)
	run, readErr := record.Read(source)
	if err = errors.Join(err, readErr); err != nil || !strings.Contains(unpacked(data), marked) {
		r.t.Fatal("no password in the record:", err)
	}
	r.write("old/run.json.gz", string(data), 0o644)
	r.write("old/run.json", unpacked(data), 0o644)
	err = exec.Command("tar", "-czf", r.path("old/runs.tar.gz"), "-C", r.path("old"), "run.json").Run()
	for row := ladder.FromRun(run); row.Offered <= 2*run.Knobs.Rate; row.Offered *= 2 { // a zone requires two rates
		err = errors.Join(err, ladder.Append(r.path("old/runs.csv"), row))
	}
	rows, _ := os.ReadFile(r.path("old/runs.csv"))
	if err != nil || !bytes.Contains(rows, []byte(secret.Mask)) {
		r.t.Fatal(err, string(rows))
	}
	r.write("old/runs.csv", strings.ReplaceAll(string(rows), secret.Mask, marked), 0o644)
}

// runLine returns the output of a secretStep's line, followed by its exit status.
func (r *root) runLine(line string) string {
	r.t.Helper()
	line, interrupts := strings.CutPrefix(line, untilRecord)
	progress := r.finishedRecords
	if rest, ok := strings.CutPrefix(line, untilStart); ok {
		line, interrupts, progress = rest, true, func() []string {
			logs, _ := filepath.Glob(r.path("run/*/node1.log"))
			return logs
		}
	}
	parts := strings.Split(line, "|")
	cmd, out := r.command()
	cmd.Path, cmd.Args, cmd.Dir = r.path("bin/raftrig"), slices.Concat([]string{"raftrig"}, strings.Fields(parts[0]), parts[1:]), r.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C goes to a group
	before := len(progress())
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for waiting := interrupts; ; {
		select {
		case <-ended:
			if interrupts && len(progress()) == before {
				r.t.Errorf("%s ended early:\n%s", line, out)
			}
			return fmt.Sprintf("%sstatus %d\n", out, cmd.ProcessState.ExitCode())
		case <-time.After(500 * time.Millisecond):
			if waiting && len(progress()) > before {
				waiting = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) != nil
			}
		}
	}
}

// outputFiles lists the root's files, except for the test's inputs, run/, which has the nodes' commands,
// and the private ones that are not filtered.
func (r *root) outputFiles() (files []string) {
	_ = fs.WalkDir(os.DirFS(r.dir), ".", func(name string, d fs.DirEntry, err error) error {
		if name == "run" || name == "old" {
			return fs.SkipDir
		}
		if strings.HasPrefix(name, private.Folder) && !strings.HasSuffix(name, ".log") {
			return nil
		}
		if err == nil && d.Type().IsRegular() && !strings.HasSuffix(name, "-server") { // a running command may remove a file
			files = append(files, r.path(name))
		}
		return nil
	})
	return files
}

var recordNameRE = regexp.MustCompile(`/2\w+-(open|closed)-[\d-]+\.json$`)

func (r *root) finishedRecords() []string {
	return slices.DeleteFunc(r.outputFiles(), func(file string) bool { return !recordNameRE.MatchString(file) })
}

// written returns the name and the content of each output file.
func (r *root) written() string {
	var all strings.Builder
	for _, file := range r.outputFiles() {
		data, err := os.ReadFile(file)
		if err != nil {
			r.t.Fatal(err)
		}
		fmt.Fprintf(&all, "file: %s\n%s\n", file, unpacked(data))
	}
	return all.String()
}

var embeddedRE = regexp.MustCompile(`(?:base64,|(H4sI))([\w+/=]+)`)

// unpacked decompresses a file, and appends what a page has embedded in base64.
func unpacked(data []byte) string {
	if z, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(z) // a part is searched too
	}
	text := string(data)
	for _, m := range embeddedRE.FindAllStringSubmatch(text, -1) {
		decoded, _ := base64.StdEncoding.DecodeString(m[1] + m[2])
		text += unpacked(decoded)
	}
	return text
}
