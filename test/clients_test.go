package test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/host/hostlock"
	"raftrig/record"
)

// clientsOf gives the processes that take part in a run on this host as clients 2 and up,
// by their numbers. net is in their command line alone.
func clientsOf(net string) map[int]int {
	all := map[int]int{}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		argv, _ := os.ReadFile(dir + "/cmdline")
		environ, _ := os.ReadFile(dir + "/environ")
		m := regexp.MustCompile(`RAFTRIG_JOIN=\S+ \S+ (\d)\x00`).FindSubmatch(environ)
		if m != nil && bytes.Contains(argv, []byte(net)) {
			number, _ := strconv.Atoi(string(m[1]))
			all[number], _ = strconv.Atoi(filepath.Base(dir))
		}
	}
	return all
}

// Four clients are one to those who run them: one schedule, one record, one proof. One that
// is held up or dies is named, and none outlives the first.
func TestClients(t *testing.T) {
	t.Parallel()
	inventory, nodes := onThisHost(3)
	r := newCluster(t, inventory)
	r.make(false, "^fleet: CLIENTS=9: expected 1 to 8 clients$", "hashiraft.up", "CLIENTS=9")
	r.make(true, "", "hashiraft.up")
	run := func(variables ...string) []string {
		return append([]string{"hashiraft.client", "CLIENTS=4", "MODE=open", "RATE=400", "WARMUP=1s", "FLAGS=" + lenient + " -max-lag-p50 1 -max-lag-p99 1 -pace park"}, variables...)
	}
	cmd, out := r.command(run("MEASURE=2s")...)
	_ = cmd.Run() // a busy machine may make it INVALID
	records, _ := filepath.Glob(r.path("results/hashiraft/*-open-400.json"))
	if len(records) != 1 {
		t.Fatalf("%v\n%s", records, out)
	}
	got, err := record.Read(records[0])
	if err != nil {
		t.Fatal(err)
	}
	if got.Measured.Offered != 800 || len(got.Clients) != 4 || got.Knobs.Clients != 4 || got.Proof.State != record.Held || got.AckedTotal != got.Warmup.OK+got.Measured.OK {
		t.Errorf("%+v, %d clients, proof %+v\n%s", got.Measured, len(got.Clients), got.Proof, out)
	}
	for _, c := range got.Clients {
		if c.Measured.Offered != 200 || c.Err != "" || c.Rig.CPUShare == 0 {
			t.Errorf("%+v", c)
		}
	}
	if h := got.Hosts; len(h) != 1 || !slices.Equal(h[0].Members, []int{0, 1, 2, 3, -2, -3, -4}) || h[0].Blind {
		t.Errorf("%+v", h)
	}
	r.make(true, "^verify: OK: ", "hashiraft.verify")
	// They print what one does.
	alone, one := r.command(run("MEASURE=2s", "CLIENTS=1")...)
	_ = alone.Run()
	counts := regexp.MustCompile(`(?m)^  (offered +\d+|answered|failed|unanswered|dropped)\b`)
	if four, one := counts.FindAllString(out.String(), -1), counts.FindAllString(one.String(), -1); len(one) != 5 || !slices.Equal(four, one) {
		t.Errorf("four clients print %q, one prints %q", four, one)
	}

	measuring := func(out string) bool { return strings.Contains(out, " measure\n") }
	third := func(then func(pid int) error) func(int) error {
		return func(int) error {
			pid := clientsOf(nodes[0])[3]
			if pid == 0 {
				return errors.New("there is no client 3")
			}
			return then(pid)
		}
	}
	said := r.interrupted(measuring, third(func(pid int) error {
		defer syscall.Kill(pid, syscall.SIGCONT)
		defer time.Sleep(time.Second) // it is held up for that long
		return syscall.Kill(pid, syscall.SIGSTOP)
	}), run("MEASURE=5s", "FLAGS=-pace park")...)
	if !regexp.MustCompile(`(?m)^  away: client 3 of 4 stalled for `).MatchString(said) {
		t.Errorf("client 3 was stopped:\n%s", said)
	}
	said = r.interrupted(measuring, third(func(pid int) error { return syscall.Kill(pid, syscall.SIGKILL) }), run("MEASURE=4s")...)
	if !regexp.MustCompile(`(?m)^  client: client 3 of 4 ended after \d`).MatchString(said) || strings.Contains(said, "accounting") {
		t.Errorf("client 3 was killed:\n%s", said)
	}
	said = r.interrupted(measuring, func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) }, run("MEASURE=1m")...)
	if !regexp.MustCompile(`(?m)^  interrupted: interrupted after \d`).MatchString(said) || strings.Contains(said, "\n  client: ") {
		t.Errorf("Ctrl-C:\n%s", said)
	}
	// The first one has no time to tell the others.
	r.interrupted(measuring, func(int) error {
		lock, err := os.ReadFile(r.path(fmt.Sprintf("raftrig-%d.lock", os.Getuid())))
		if err != nil {
			return err
		}
		var holder hostlock.Holder
		if err := json.NewDecoder(bytes.NewReader(lock)).Decode(&holder); err != nil {
			return err
		}
		pid, err := strconv.Atoi(holder.PID)
		if err != nil {
			return err
		}
		return syscall.Kill(pid, syscall.SIGKILL)
	}, run("MEASURE=1m")...)
	for end := time.Now().Add(30 * time.Second); len(clientsOf(nodes[0])) > 0; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("clients that outlive the first: %v", clientsOf(nodes[0]))
		}
	}
}
