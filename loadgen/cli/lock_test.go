package cli

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/host/cpuidle"
	"raftrig/internal/host/hostlock"
)

// With the host's lock held and no wait allowed, a wrong run gets its own refusal, and any other is told who has the host.
func TestRefusalsPrecedeTheWaitForTheHost(t *testing.T) {
	const hosts, busy = "127.0.0.1,127.0.0.2,127.0.0.3", `^LOCK_TIMEOUT=0s: this host is busy with another run \(pid \d+, raftrig other, since 20.*\): try again`
	file := filepath.Join(t.TempDir(), "file")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil || os.WriteFile(file, nil, 0o644) != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	type refusal struct {
		args   []string
		status int
		want   string
		// transient says that the other run may be the cause, if it uses the same cluster and port.
		transient bool
	}
	words := strings.Fields
	refusals := []refusal{
		{nil, 1, busy, false},
		{words("-down 3 -degraded"), 1, busy, false},
		{append(words("-mode open -rate 100 -faults"), "1s transfer to 2"), 1, busy, false}, // node 2 leads only until the run begins
		{words("-lock-timeout soon"), 2, "lock-timeout", false},
		{words("-threads 0"), 2, "^THREADS=0", false},
		{words("-leader 4"), 2, "^LEADER=4: the cluster has nodes 1 to 3", false},
		{words("-want-apply 1ms"), 2, "runs with APPLY=0, not 1ms", false},
		{words("-want-groups 4"), 2, "run with RAFT_GROUPS=1, not 4", false},
		{words("-active-groups 2"), 2, "ACTIVE_GROUPS", false},
		{words("-want-durable synced"), 2, "run with DURABLE=memory, not synced", false},
		{words("-others"), 2, "belongs to an existing cluster", false},
		{words("-zones a,b"), 2, "expected one zone per node", false},
		{words("-rtt fast"), 2, "not what raftrig node-rtt", false},
		{words("-out " + file), 1, "^OUT=.*not a directory", false},
		{words("-hdr-out " + file + "/a"), 1, "^HDR_OUT=.*not a directory", false},
		{append(words("-mode open -rate 100 -faults"), "1s explode"), 2, "^FAULTS: ", false},
		{append(words("-mode open -rate 100 -faults"), "1s compact"), 2, "^FAULTS: .*has no such operation", false},
		{words("-down 3"), 1, "or run without it", true},
		{words("-metrics " + port), 1, "^METRICS=.* is in use", true},
	}
	if cpuidle.Check(cpuidle.Polling) != nil {
		refusals = append(refusals, refusal{words("-idle poll"), 1, "^IDLE=poll: ", false})
	}
	for _, shared := range []bool{false, true} {
		holder := hostlock.Request{Dir: t.TempDir(), Command: "raftrig other"}
		if shared {
			holder.Uses = []string{"rig at [" + strings.ReplaceAll(hosts, ",", " ") + "]", "metrics port " + port}
		}
		unlock, err := hostlock.Take(t.Context(), holder)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		for _, r := range refusals {
			if shared && r.transient {
				r.status, r.want = 1, busy
			}
			var stdout, stderr bytes.Buffer
			out := filepath.Join(t.TempDir(), "results")
			status := MainWithLockDir(holder.Dir, product(), append(words("-lock-timeout 0 -hosts "+hosts+" -out "+out), r.args...), &stdout, &stderr)
			line := strings.TrimPrefix(stderr.String(), "rig-client: ")
			if _, err := os.Stat(out); status != r.status || !regexp.MustCompile(r.want).MatchString(line) || strings.Count(line, "\n") != 1 || err == nil {
				t.Errorf("%q, same cluster %t: exit status %d, want %d and %q: %s", r.args, shared, status, r.status, r.want, line)
			}
		}
	}
}
