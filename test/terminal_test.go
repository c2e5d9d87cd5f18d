package test

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

var styleRE = regexp.MustCompile(`\x1b\[[\d;]*m`)

// onTerminal runs a program in the root on a pseudo-terminal, and returns the screen's text.
// It types each key sequence once the screen shows the text before it.
func (r *root) onTerminal(argv []string, waitsAndKeys ...string) string {
	r.t.Helper()
	return r.onTerminalOf(200, argv, waitsAndKeys...)
}

func (r *root) onTerminalOf(columns int, argv []string, waitsAndKeys ...string) string {
	r.t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		r.t.Skip("there are no pseudo-terminals: ", err)
	}
	defer master.Close()
	fd := int(master.Fd())
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err := cmp.Or(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0), unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: uint16(columns)})); err != nil {
		r.t.Fatal(err)
	}
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		r.t.Skip("there are no pseudo-terminals: ", err)
	}
	like, _ := r.command()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = r.dir, append(like.Env, "TERM=xterm", "NO_COLOR=", "HOME="+r.dir, "INPUTRC=/dev/null")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	err = cmd.Start()
	if tty.Close(); err != nil {
		r.t.Fatal(err)
	}
	defer time.AfterFunc(2*time.Minute, func() { _ = cmd.Process.Kill() }).Stop()
	screen, seen, buf := "", 0, make([]byte, 4096)
	for err == nil { // EIO once the program has ended
		n, err = master.Read(buf)
		if screen += string(buf[:n]); len(waitsAndKeys) > 0 && strings.Contains(styleRE.ReplaceAllString(screen[seen:], ""), waitsAndKeys[0]) {
			_, _ = io.WriteString(master, waitsAndKeys[1])
			seen, waitsAndKeys = len(screen), waitsAndKeys[2:]
		}
	}
	_ = cmd.Wait() // the screen shows the outcome
	return strings.ReplaceAll(screen, "\r\n", "\n")
}

// real replaces a dry root's stand-in by the program itself.
func (r *root) real(program string) {
	r.t.Helper()
	here, err := os.Getwd()
	if err := cmp.Or(err, os.Remove(r.path(program)), os.Symlink(here+"/"+program, r.path(program))); err != nil {
		r.t.Fatal(err)
	}
}

func TestDashedOptions(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.raftrig(0, `\[-full-summary\].*\[MODE=open\].*\[RATE=1k\]`, "hashiraft", "--details", "client", "--mode", "open", "--rate=1k")
	// Conditions run the command line again, where the value must not become a command.
	r.raftrig(0, `raftrig\] \[hashiraft\] \[up\] \[client\] \[THREADS=4\]$`, "hashiraft", "up", "--threads", "4", "client", "--rtt", "2ms")
}

// A wrong command line is one line in the user's words, and nothing is started.
func TestRefusedBeforeStarting(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	unfinished := fmt.Sprintf("settings 2, emulator %d\nPRODUCT=hashiraft\nRATES=1k\nREPEATS=3\nSEED=1\nSIZE=1k", record.EmulatorModel)
	r.write("results/hashiraft/old.csv.journal", fmt.Sprintf("%q\n{}\n", unfinished), 0o644)
	r.write("results/hashiraft/old.csv", "product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst\nhashiraft,open,1000,1000,1,2,0,30,1\n", 0o644)
	for line, want := range map[string]string{
		"hashiraft up client stop RATE=1000":            "RATE=1000: a rate requires MODE=open; ",
		"hashiraft up client stop --rate 1000 RTT=2ms":  "RATE=1000: a rate requires MODE=open; ",
		"hashiraft up client --mode opne":               "MODE=opne: ",
		"hashiraft up client MODE=open":                 "RATE is missing: ",
		"hashiraft up client MODE=open RATE=1 FAULTS=x": "FAULTS: ",
		"hashiraft up client OUT=Makefile/runs":         "OUT=Makefile/runs: not a directory: ",
		"hashiraft up client HDR_OUT=Makefile/run":      "HDR_OUT=Makefile/run: not a directory: ",
		"hashiraft up verify RECORD=absent.json":        "RECORD=absent.json: no such file: ",
		"hashiraft up signal":                           "SIG is missing: ",
		"hashiraft up client --size big":                "SIZE=big: ",
		"hashiraft up --pairs 8":                        "PAIRS does not apply to up",
		"hashiraft client --thraeds 4":                  `--thraeds: unknown option: did you mean --threads\?`,
		"--verbose demo":                                "--verbose: unknown option",
		"hashiraft up sweep stop":                       "RATES is missing: ",
		"hashiraft up sweep stop --rates 1k,x":          "RATES=1k,x: ",
		"hashiraft up sweep stop RATES=1k BURST=0":      "BURST=0: ",
		"hashiraft up sweep stop RATES=2k NAME=old":     `\S+ holds another plan \(RATES is 2k, not 1k\)`,
		"hashiraft up edge stop RUNS=0":                 "RUNS=0: ",
		"hashiraft up stall stop MEASURE=1s":            "MEASURE=1s: ",
		"hashiraft up client stop REPEATS=0":            "REPEATS=0: ",
		"hashiraft up signal SIG=FOO":                   "SIG: ",
		"hashiraft up conformance":                      "conformance tests the common front end",
		"hashiraft up foo stop":                         `hashiraft has no command "foo"`,
		"hashiraft ab B=-x MODE=open":                   "RATE is missing: ",
		"hashiraft faults BURST=0":                      "BURST=0: ",
		"demo BURST=0":                                  "BURST=0: ",
		"demo choose":                                   "SLO is missing: ",
		"compare RTT=2ms WINDOW=1ms":                    "WINDOW=1ms: ",
		"choose RTT=2ms":                                "SLO is missing: ",
		"compare RTT=2ms --warmup 1s":                   "WARMUP=1s: compare takes this only for a sweep",
	} {
		r.raftrig(2, `\Araftrig: `+want+`.*\n\z`, strings.Fields(line)...)
	}
	if out := r.dry(false, "raftrig: RATE=1000: a rate requires", "-C hashiraft up client stop", "RATE=1000"); strings.Contains(out, "fleet [") {
		t.Error(out)
	}
	if out := r.dry(false, "raftrig: RATES is missing", "-C hashiraft up sweep stop"); strings.Contains(out, "fleet [") {
		t.Error(out)
	}
	r.raftrig(2, `^fleet \[start\]`+"\n"+`another plan \(SIZE is unset, not 1k\)`, "hashiraft", "up", "sweep", "RATES=1k", "NAME=old") // only the client knows its knobs
	r.raftrig(0, `\[-pull\] \[new/folder\]`, "hashiraft", "up", "client", "OUT=new/folder")
	// The mode may come from elsewhere.
	r.raftrig(0, `\[RATE=1000\]`, "hashiraft", "up", "client", "RATE=1000", "FLAGS=-mode open")
	r.write(".env", "MODE=open\n", 0o644)
	r.raftrig(0, `\[RATE=1000\]`, "hashiraft", "up", "client", "RATE=1000")
}

// What only the product's client knows is refused before a start too.
func TestClientChecksBeforeStarting(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.real("bin/fleet") // there is no server that it could start
	for line, want := range map[string]string{
		"up client READS=0.5 CONSISTENCY=lease": "CONSISTENCY=lease: hashiraft supports ",
		"up sweep RATES=1k FLAGS=-no":           "flag provided but not defined: -no",
		"up client LEADER=4":                    "LEADER=4: the cluster has nodes 1 to 3",
		"up transfer-leader TO=6 CLUSTER=5":     "TO=6: expected a node from 1 to 5",
	} {
		r.raftrig(2, `\Araftrig: `+want+`.*\n\z`, strings.Fields("hashiraft "+line)...)
	}
}

func TestErrorsOnTerminal(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, want := range map[string]string{
		"bin/raftrig choose":                            "raftrig: SLO is missing: ",
		"bin/raftrig hashiraft ab B=-x --pairs 2":       "raftrig: PAIRS=2: use ",
		"make choose SLO=p99<5ms TIME_LIMIT=1m TURNS=2": "raftrig: TURNS=2: use ",
	} {
		if screen := r.onScreen(200, strings.ReplaceAll(line, "<", `\<`)).Text; !strings.Contains(screen, want) {
			t.Errorf("%s: %q", line, screen)
		}
	}
	r.raftrig(2, "^raftrig: SLO is missing: ", "choose")
}

func TestFaultsTableOnce(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	if err := os.CopyFS(r.path("results/hashiraft"), os.DirFS("test/stored/testdata/5c05397/hashiraft")); err != nil {
		t.Fatal(err)
	}
	// This fleet only prints its arguments, which stand for the product's own table.
	const own, summary = "fleet [alone]", "kill leader for 1s"
	if screen := r.onTerminal(strings.Fields("bin/raftrig faults PRODUCTS=hashiraft")); !strings.Contains(screen, own) || strings.Contains(screen, summary) {
		t.Error(screen)
	}
	if out := r.raftrig(0, "^"+summary, "faults", "PRODUCTS=hashiraft"); strings.Contains(out, own) {
		t.Error(out)
	}

	rows, _ := os.ReadFile(r.path("results/hashiraft/faults.csv"))
	r.write("results/hashiraft/faults-quick.csv", string(rows), 0o644)
	r.raftrig(0, `^estimate: .*: hashiraft \w+s, etcdraft \w+s$`+"\n^quick: left out: ", "faults", "PRODUCTS=hashiraft,etcdraft", "QUICK=1")
	r.raftrig(0, `^estimate: .*\(in 21m0s\)`, "faults", "PRODUCTS=hashiraft,etcdraft", "FAULTS=random")
	r.raftrig(2, "FIGURES: a quick run", "faults", "QUICK=1", "FIGURES=figures")
}

func TestHelpBeginsWithExamples(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	all := r.raftrig(0, "^raftrig load-tests", "help")
	compare := r.raftrig(0, "^  raftrig compare --products\n^  FRONTEND=common \n^  WINDOW=10s \n^  CONDITIONS=cross-region ", "help", "compare")
	if refused := regexp.MustCompile(`(?m)^  FAULTS\b`).FindString(compare); refused != "" {
		t.Errorf("compare lists%s", refused)
	}
	for _, text := range []string{all, compare, r.raftrig(0, "", "etcd", "help")} {
		if !regexp.MustCompile(`\A(.+\n)+\nExamples:\n(.+\n)+\nMain options:\n`).MatchString(text) {
			t.Errorf("no examples and main options at the top of\n%s", text)
		}
		if long := regexp.MustCompile(`.{81,}`).FindString(text); long != "" {
			t.Errorf("wider than 80 columns: %s", long)
		}
	}
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("a-record.json", "", 0o644)
	// The last word of each line, and what it becomes.
	cases := [][2]string{
		{"hashir", "hashiraft"}, {"aeron calib", "calibrate"}, {"etcd client --max-inf", "--max-inflight"},
		{"etcd client --mode o", "open"}, {"etcd up --durable=sy", "--durable=synced"}, {"etcd client MODE=c", "MODE=closed"},
		{"choose --slo 'p99<5ms' CONF", "CONFIRM="}, {"compare --products etcd,na", "etcd,nats"}, {"submit --record a-rec", "a-record.json"},
	}
	if out := r.raftrig(0, "^--format\t", "completion", "--", "compare", "--f"); strings.Contains(out, "--faults") {
		t.Errorf("compare refuses --faults: %s", out)
	}
	for _, shell := range []struct{ argv, setup string }{
		{"bash --norc -i", "source <(bin/raftrig completion bash)"},
		{"zsh -f -i", "bindkey -e; autoload compinit; compinit -u -D; source <(bin/raftrig completion zsh)"},
		{"fish --no-config -c", "bin/raftrig completion fish | source"},
	} {
		argv := strings.Fields(shell.argv)
		t.Run(argv[0], func(t *testing.T) {
			if _, err := exec.LookPath(argv[0]); err != nil {
				t.Skip(argv[0] + " is not on the PATH")
			}
			r := &root{t, r.dir, r.env}
			var screen string
			if argv[0] == "fish" { // it can complete without a terminal
				script := shell.setup
				for i, c := range cases {
					script += fmt.Sprintf(`; echo got%d (complete -C "bin/raftrig %s" | cut -f1)`, i, c[0])
				}
				cmd := exec.Command(argv[0], append(argv[1:], script)...)
				cmd.Dir, cmd.Env = r.dir, append(os.Environ(), "HOME="+r.dir)
				out, _ := cmd.CombinedOutput()
				screen = string(out)
			} else {
				// After Tab, the start of the line is replaced so that it prints its last word.
				keys := []string{"", shell.setup + `; last() { printf 'got%s %s\n' $1 "${@: -1}"; }; PS1='ready''>'` + "\n"}
				for i, c := range cases {
					keys = append(keys, "ready>", fmt.Sprintf("bin/raftrig %s\t\x01last %d \n", c[0], i))
				}
				screen = r.onTerminal(argv, append(keys, "ready>", "exit\n")...)
			}
			for i, c := range cases {
				if !strings.Contains(screen, fmt.Sprintf("got%d %s\n", i, c[1])) {
					t.Fatalf("%s does not become %s:\n%q", c[0], c[1], screen)
				}
			}
		})
	}
}
