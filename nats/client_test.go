package nats

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
)

func newRig(tb testing.TB, addrs []netip.AddrPort, slots int) *clienttest.Rig {
	tb.Helper()
	return clienttest.NewRig(tb, loadgen.Wiring{Slots: slots, Size: 64}, func(w loadgen.Wiring) (*follow.Client, error) {
		c, err := newSystem(new(access), addrs).Dial(w)
		return loadgen.Underlying(c).(*follow.Client), err
	})
}

func TestEnds(t *testing.T) {
	const ack = `{"stream":"RAFTRIG","seq":%d}`
	for name, x := range map[string]struct {
		answer      string
		ok, failed  int
		unknown     int
		event       string
		disconnects bool
	}{
		"acknowledged":          {answer: ack, ok: 10},
		"refused":               {answer: `{"error":{"code":400,"err_code":10077,"description":"maximum messages exceeded"},"stream":"RAFTRIG","seq":0}`, failed: 10, event: "error 10077: maximum messages exceeded"},
		"queue full":            {answer: `{"error":{"code":429,"err_code":10167,"description":"too many requests"},"stream":"RAFTRIG","seq":0}`, failed: 10, event: "error 10167"},
		"failed within":         {answer: `{"error":{"code":503,"err_code":10077,"description":"store failed"},"stream":"RAFTRIG","seq":0}`, unknown: 10, event: "store failed"},
		"another stream's":      {answer: `{"stream":"OTHER","seq":1}`, unknown: 10, event: "OTHER"},
		"a double":              {answer: `{"stream":"RAFTRIG","seq":1,"duplicate":true}`, unknown: 10, event: "duplicate"},
		"no place":              {answer: `{"stream":"RAFTRIG","seq":0}`, unknown: 10, event: "seq"},
		"a place of 20 digits":  {answer: `{"stream":"RAFTRIG","seq":18446744073709551616}`, unknown: 10, event: "seq"},
		"nothing in the answer": {answer: " ", unknown: 10, event: `" "`},
	} {
		t.Run(name, func(t *testing.T) {
			d, addrs := newDouble(t, 2)
			d.answers(func(seq int) string {
				if x.answer == ack {
					return fmt.Sprintf(ack, seq)
				}
				return x.answer
			})
			r := newRig(t, addrs, 10)
			r.Ready()
			r.All()
			r.Idle()
			r.WantEnds(x.ok, x.failed, x.unknown)
			if x.event != "" {
				r.WantEvent("node 2 refuses", x.event)
			}
		})
	}
}

// Without a leader the servers say at once that nobody takes a publish. It goes to the
// next one, if that comes soon.
func TestNobodyLeads(t *testing.T) {
	d, addrs := newDouble(t, 1)
	r := newRig(t, addrs, 10)
	r.Ready()
	r.Settled()
	d.do(func() { d.leader = 0 })
	r.All()
	r.Until("no leader", func() bool { return !r.Client.Ready() })
	if r.InFlight != 10 {
		t.Errorf("%d in flight", r.InFlight)
	}
	d.lead(3)
	r.Idle()
	r.Led(3)
	r.WantEnds(10, 0, 0)

	d.do(func() { d.leader = 0 })
	r.All()
	r.Until("no leader", func() bool { return !r.Client.Ready() })
	r.Clock.Leap(follow.Grace)
	r.Idle()
	r.WantEnds(10, 10, 0)
}

// A leader that is deposed says nothing of what it has not acknowledged.
func TestDeposed(t *testing.T) {
	d, addrs := newDouble(t, 1)
	d.answers(func(int) string { return "" })
	r := newRig(t, addrs, 20) // with spare slots, or there is no grace
	r.Settled()
	r.Submit(0, 10)
	r.Until("sent", func() (sent bool) { d.do(func() { sent = d.seq == 10 }); return sent })
	d.answers(nil)
	d.lead(2)
	r.Led(2)
	r.WantEnds(0, 0, 0)
	r.Clock.Leap(follow.Grace)
	r.Idle()
	r.WantEnds(0, 0, 10)
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(10, 0, 10)
}

// After a partition heals, the deposed leader's answer must not replace its successor's,
// but a successor whose clock is behind must be accepted eventually.
func TestStaleLeaderAnswers(t *testing.T) {
	var s session
	for i, x := range []struct {
		leader int
		since  uint64
		now    int64
		want   int
	}{
		{2, 200, 1, 2}, {1, 100, 2, 2}, {2, 200, 3, 2}, {1, 100, 5 * follow.Grace, 2}, {2, 200, 5 * follow.Grace, 2},
		{3, 150, 7 * follow.Grace, 2}, {3, 150, 8 * follow.Grace, 3},
	} {
		if s.hear(x.leader, x.since, x.now); s.leader != x.want {
			t.Errorf("answer %d: node %d leads, want %d", i, s.leader, x.want)
		}
	}
}

// An answer too many is no other request's. A new leader may repeat an acknowledgement, but one
// with a new sequence means that the message was stored twice.
func TestAnsweredTwice(t *testing.T) {
	const ack = `{"stream":"RAFTRIG","seq":%d}`
	for name, second := range map[string]int{"repeated": 1, "stored twice": 2} {
		t.Run(name, func(t *testing.T) {
			d, addrs := newDouble(t, 1)
			r := newRig(t, addrs, 1)
			r.Ready()
			var again string
			d.answers(func(seq int) string {
				for p := range d.nodes[0].conns {
					if seq == 1 {
						in, _, _ := strings.Cut(p.subs[0], ".")
						again = in + ".0.1"
					} else {
						p.tell(again, "", fmt.Sprintf(ack, second))
					}
				}
				return fmt.Sprintf(ack, seq)
			})
			r.All()
			r.Idle()
			r.All()
			r.Idle()
			if name == "repeated" {
				r.WantEnds(2, 0, 0) // a stray answer would have ended the connection
				return
			}
			r.WantEnds(1, 0, 1)
			r.WantEvent("node 1", "which is not outstanding")
		})
	}
}

func TestOthersThanNATS(t *testing.T) {
	for greet, want := range map[string]string{
		"HTTP/1.1 400 Bad Request":                  `it does not speak the protocol of NATS, but sent "HTTP/1.1"`,
		`INFO {"server_name":"n1"}`:                 "it is not a JetStream server",
		"-ERR 'Authorization Violation'":            "server error 'Authorization Violation'",
		"MSG a 1":                                   "a malformed message",
		"MSG a 1 99999999":                          "a message of 99999999 bytes",
		"HMSG a 1 5 4":                              "a malformed message",
		"x" + strings.Repeat("x", 2*maxLine) + "\n": "it does not speak the protocol of NATS",
	} {
		d, addrs := newDouble(t, 1)
		d.do(func() { d.greet = greet })
		newRig(t, addrs, 1).WantEvent("node 1 is down", want)
	}
}

// Wherever a read ends, frames are the same.
func TestFramesInParts(t *testing.T) {
	all := "INFO {}\r\nPING\r\nMSG i.1.2 1 3\r\na\r\n\r\nHMSG i.3.4 2 reply 12 14\r\nNATS/1.0\r\n\r\nab\r\nMSG i 3 0\r\n\r\n"
	want := []string{"INFO {} 0   ", "PING  0   ", "MSG i.1.2 49  a\r\n i.1.2", "HMSG i.3.4 50 NATS/1.0\r\n\r\n ab i.3.4", "MSG i 51   i"}
	for end := range len(all) + 1 {
		var f frame
		var got []string
		for used := 0; ; {
			n, err := f.decode([]byte(all[used:end]), 100)
			if err != nil {
				t.Fatal(err)
			}
			if n == 0 {
				break
			}
			used += n
			args := string(f.args)
			if f.sub != 0 {
				args = string(f.subject)
			}
			got = append(got, fmt.Sprintf("%s %s %d %s %s %s", f.verb, args, f.sub, f.headers, f.payload, f.subject))
		}
		if len(got) > len(want) || strings.Join(got, "|") != strings.Join(want[:len(got)], "|") || end == len(all) && len(got) < len(want) {
			t.Fatalf("%d bytes: %q", end, got)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("MSG a.1.2 1 3\r\nabc\r\n"))
	f.Add([]byte("HMSG a 1 5 4\r\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		var x frame
		if n, err := x.decode(b, 1000); n > len(b) || n < 0 || n > 0 && err != nil {
			t.Errorf("%d of %d bytes, %v", n, len(b), err)
		}
	})
}

// Only servers from 2.12 on say since when a node leads. Where they leave it out, the
// elected leader does not serve yet.
func TestLeaderWithoutSince(t *testing.T) {
	for _, c := range []struct {
		level int
		ready bool
	}{{0, true}, {datedLevel, false}} {
		d, addrs := newDouble(t, 2)
		d.do(func() { d.level, d.since = c.level, time.Time{} })
		r := newRig(t, addrs, 1)
		if c.ready {
			r.Led(2)
			continue
		}
		r.Until("repeated questions", func() (asked bool) {
			r.Clock.Leap(follow.AskEvery)
			d.do(func() { asked = d.asked > 12 })
			return asked
		})
		if r.Client.Ready() {
			t.Errorf("level %d: it follows a leader that does not serve", c.level)
		}
	}
}

func TestAcknowledgementFormats(t *testing.T) {
	d, addrs := newDouble(t, 1)
	r := newRig(t, addrs, 3)
	r.Ready()
	d.answers(func(seq int) string {
		return fmt.Sprintf(`{"stream":"RAFTRIG",%s"seq":%d}`, []string{"", " ", `"domain":"hub",`}[seq%3], seq)
	})
	r.All()
	r.Idle()
	r.WantEnds(3, 0, 0)
}
