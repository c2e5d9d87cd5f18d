package openraft

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"raftrig/internal/httpclient/textvalue"
	"raftrig/loadgen"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
	"raftrig/record/history"
)

// written is the value of write number.
func written(size int, number uint64) string {
	v := bytes.Clone(textvalue.Pattern()[:size])
	textvalue.Set(v, number)
	return string(v)
}

// plain is the value that earlier releases wrote.
func plain(size int, number uint64) string {
	return fmt.Sprintf("%016x%s", number, textvalue.Pattern()[textvalue.NumberLen:size])
}

// spoilt is v with one byte changed.
func spoilt(v string, at int) string { return v[:at] + string(v[at]^0x20) + v[at+1:] }

// A value is read alike however it is cut, and one of which a byte is another one is
// damaged.
func TestValue(t *testing.T) {
	const number = 0xabcdef0123456789
	read := func(s string) uint64 {
		var first uint64
		for cut := range len(s) + 1 {
			v := newValue(len(s))
			v.take([]byte(s[:cut]))
			if v.take([]byte(s[cut:] + "and more")); cut > 0 && v.number != first {
				t.Fatalf("%q cut at %d: %x, else %x", s, cut, v.number, first)
			}
			first = v.number
		}
		return first
	}
	for _, size := range []int{16, 17, 64, 3000} {
		v := written(size, number)
		if n := read(v); n != number {
			t.Errorf("%d bytes: %x", size, n)
		}
		if n := read(plain(size, number)); n != number {
			t.Errorf("%d bytes, written by an earlier release: %x", size, n)
		}
		for at := textvalue.NumberLen; at+8 <= size; at += 8 {
			if v[at:at+8] == written(size, number+1)[at:at+8] {
				t.Fatalf("%d bytes: consecutive writes share bytes %d to %d", size, at, at+7)
			}
		}
		for _, at := range []int{0, 15, size / 2, size - 1} {
			if n := read(spoilt(v, at)); n != loadgen.Damaged {
				t.Errorf("%d bytes, byte %d is another one: %x", size, at, n)
			}
		}
	}
	if n := read(""); n != 0 {
		t.Errorf("no value: %x", n)
	}
	if n := read(written(15, number)); n != history.Nameless {
		t.Errorf("a value without a number: %x", n)
	}
}

// Whatever an answer says, only a value as it was written has a number.
func FuzzFound(f *testing.F) {
	for _, s := range []string{`{"Ok":"` + written(16, 5) + `"}`, `{"Ok":"` + written(40, 5) + `"}`, `{"Ok":null}`, `{"Ok":"`, `{"Ok":`, `{"Ok": ""}`} {
		f.Add([]byte(s), 5)
	}
	f.Fuzz(func(t *testing.T, b []byte, more int) {
		v, at := found(b, len(b)+more%maxBody)
		v.take(b[at:])
		if n := v.number; n > history.Nameless && n != loadgen.Damaged && v.left == 0 && !bytes.HasPrefix(b[at:], []byte(written(v.size, n))) &&
			!bytes.HasPrefix(b[at:], []byte(plain(v.size, n))) {
			t.Errorf("%x of %q", n, b)
		}
	})
}

func TestClientReads(t *testing.T) {
	// inPieces sends an answer as a socket may bring it.
	inPieces := func(body string) func(*write, net.Conn) bool {
		return func(_ *write, c net.Conn) bool {
			for rest := fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body); rest != ""; {
				n := min(len(rest), 1+rand.IntN(40_000))
				if _, err := c.Write([]byte(rest[:n])); err != nil {
					return false
				}
				rest = rest[n:]
				runtime.Gosched()
			}
			return true
		}
	}
	large := written(300_000, 7)
	for name, x := range map[string]struct {
		how     loadgen.Consistency
		script  func(*write, net.Conn) bool
		outcome loadgen.Outcome
		value   uint64
	}{
		"a value":             {0, says(200, `{"Ok":"`+written(64, 5)+`"}`), loadgen.OK, 5},
		"local":               {loadgen.Local, says(200, `{"Ok":"`+written(64, 5)+`"}`), loadgen.OK, 5},
		"large":               {0, inPieces(`{"Ok":"` + large + `"}`), loadgen.OK, 7},
		"large and damaged":   {0, inPieces(`{"Ok":"` + spoilt(large, 299_999) + `"}`), loadgen.OK, loadgen.Damaged},
		"too short":           {0, says(200, `{"Ok":"`+written(15, 5)+`"}`), loadgen.OK, history.Nameless},
		"no such key":         {0, says(200, `{"Ok":null}`), loadgen.OK, 0},
		"none, in an example": {0, says(200, `{"Ok":""}`), loadgen.OK, 0},
		"a number":            {0, says(200, `{"Ok":5}`), loadgen.OK, loadgen.Damaged},
		"half an answer":      {0, says(200, `{"Ok":"`), loadgen.OK, loadgen.Damaged},
		"no quorum":           {0, says(200, `{"Err":{"APIError":{"QuorumNotEnough":{}}}}`), loadgen.Failed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDouble(t, 1)
			d.follow(1, 1)
			d.do(x.script)
			var ended []loadgen.Completion
			clock := clienttest.NewClock()
			c, err := dial(loadgen.Wiring{
				Slots: 1, Size: 64, Consistency: x.how, Clock: clock,
				Complete: func(_ uint32, c loadgen.Completion) { ended = append(ended, c) },
				Event:    func(record.Event) {},
				Fail:     func(err error) { t.Error(err) },
			}, []netip.AddrPort{d.addr})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			// The second answer is not taken for more of the first.
			for i, op := range []loadgen.Operation{{Kind: loadgen.Read, Key: 12}, {Kind: loadgen.Read, Key: 12}, {Number: 3}} {
				if op.Kind == loadgen.Write {
					d.do(says(200, okAnswer))
				}
				for !c.Ready() || !c.Submit(0, op) {
					c.Wait(clock.Now() + 1e6)
				}
				for len(ended) == i {
					c.Wait(clock.Now() + 1e6)
				}
			}
			for _, e := range ended[:2] {
				if e.Outcome != x.outcome || e.Value != x.value {
					t.Errorf("%+v", e)
				}
			}
			if e := ended[2]; e.Outcome != loadgen.OK || e.Value != 0 {
				t.Errorf("a write: %+v", e)
			}
			path := map[loadgen.Consistency]string{loadgen.Linearizable: "/consistent_read", loadgen.Local: "/read"}[x.how]
			d.mu.Lock()
			defer d.mu.Unlock()
			if w := d.writes[0]; w.path != path || w.key != "raftrig/00000012" {
				t.Errorf("%+v", w)
			}
		})
	}
}

func TestReadsRefused(t *testing.T) {
	for _, x := range [][3]string{
		{"-size", "15", "values of at least 16 bytes"},
		{"-consistency", "verify-leader", "openraft supports linearizable, lease, local"},
	} {
		var out, errs bytes.Buffer
		status := cli.Main(Product(), []string{"-hosts", "127.0.0.1", "-reads", "0.5", x[0], x[1]}, &out, &errs)
		if status != 2 || !strings.Contains(errs.String(), x[2]) || strings.Count(errs.String(), "\n") != 1 {
			t.Errorf("%s %s: exit status %d: %s", x[0], x[1], status, errs.String())
		}
	}
}

// fewWritesRE matches the safety check of a run with fewer than 200 writes.
var fewWritesRE = regexp.MustCompile(`each of 1?\d?\d acknowledged writes`)

// A state machine that does to each tenth write what it should not, alike on all nodes,
// is found by a run; a correct one passes.
func TestFaults(t *testing.T) {
	clustertest.BuildTarget(t, "openraft", "debug-server")
	p := with(clustertest.Bin(t, "openraft-build/debug/openraft-server"))
	argv := append(p.Argv, "--allow-debug")
	for fault, want := range map[string]string{
		"":               "acknowledged writes present: passed: 3 of 3 nodes have each of ",
		"lost":           "node 1 lacks ",
		"twice":          "writes twice",
		"without effect": "not linearizable",
		"damaged":        "not linearizable",
	} {
		t.Run(fault, func(t *testing.T) {
			p.Argv = append([]string{"env", "OPENRAFT_SERVER_FAULT=" + fault}, argv...)
			c := clustertest.Start(t, p)
			run := func(window string) (status int, stdout, stderr string) {
				return c.Client("", "-out", t.TempDir(), "-pace", "park", "-threads", "4", "-reads", "0.5", "-keys", "50", "-warmup", "0", "-measure", window)
			}
			status, stdout, stderr := run("1s")
			if fault != "" && fewWritesRE.MatchString(stdout) && !strings.Contains(stdout, "VIOLATED: ") {
				t.Logf("a busy host allowed too few writes for a read to meet a faulty one:\n%s", stdout)
				c = clustertest.Start(t, p)
				status, stdout, stderr = run("10s")
			}
			if fault != "" && status != 1 || strings.Contains(stdout, "VIOLATED: ") != (fault != "") || !strings.Contains(stdout, want) {
				t.Errorf("exit status %d: %s%s", status, stdout, stderr)
			}
		})
	}
}
