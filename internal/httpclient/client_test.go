package httpclient

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"

	"raftrig/internal/dev/contracttest"
	"raftrig/internal/httpclient/http1"
	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/httpclient/textvalue"
	"raftrig/internal/system/delegated"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
)

func dial(t *testing.T, s *System, w loadgen.Wiring) *clienttest.Rig {
	return clienttest.NewRig(t, w, func(w loadgen.Wiring) (*client, error) {
		c, err := s.Dial(w)
		if err == nil {
			contracttest.Client(t, c, contracttest.Follower)
		}
		lane, _ := loadgen.Underlying(c).(*client)
		return lane, err
	})
}

var small = loadgen.Wiring{Slots: 4, Size: 64}

func TestWriteIsSentOnce(t *testing.T) {
	for name, c := range map[string]struct {
		reply               http.HandlerFunc
		ok, failed, unknown int
	}{
		"error with 200": {unknown: 4, reply: func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "Error: not leader") }},
		"redirect": {unknown: 4, reply: func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, r.URL.Path, http.StatusTemporaryRedirect)
		}},
		"hangs up": {unknown: 4, reply: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }},
		"declared": {failed: 4, reply: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTooManyRequests) }},
		"endless": {unknown: 4, reply: func(w http.ResponseWriter, _ *http.Request) {
			for _, err := fmt.Fprint(w, "done"); err == nil; {
				_, err = fmt.Fprintf(w, "%60000s", "")
			}
		}},
		"closes": {ok: 4, reply: func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Connection", "close")
			fmt.Fprint(w, "done")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			r := dial(t, open(t, s.hosts, "HTTP_NOT_APPLIED=429"), small)
			for _, reply := range []*http.HandlerFunc{&c.reply, nil} {
				s.onWrite.Store(reply)
				r.Ready()
				r.All()
				r.Idle()
			}
			r.WantEnds(c.ok+4, c.failed, c.unknown)
			if n := s.writes[1].Load() + s.writes[2].Load() + s.writes[3].Load(); n != 8 {
				t.Errorf("8 writes arrived %d times", n)
			}
		})
	}
}

// A server may apply what it has read of a body, so a write that has left in part is not sent again.
func TestPartialWriteIsUnknown(t *testing.T) {
	var arrived atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived.Add(1)
		panic(http.ErrAbortHandler)
	}))
	server.Config.ConnState = func(c net.Conn, _ http.ConnState) { _ = c.(*net.TCPConn).SetReadBuffer(64 << 10) }
	server.Start()
	defer server.Close()
	system := open(t, []string{server.Listener.Addr().String()},
		"HTTP_WRITE=PUT /{key} {value}{value}{value}{value}{value}{value}{value}{value}\nHTTP_STATUS=\nSTATUS_CMD=echo {id}\nSTATUS_LEADS=body = 1")
	r := dial(t, system, loadgen.Wiring{Slots: 1, Size: loadgen.MaxSize})
	r.Ready()
	r.All()
	r.Until("ended or resent", func() bool { return r.InFlight == 0 || arrived.Load() > 1 })
	r.WantEnds(0, 0, 1)
}

func TestFollowsTheLeaderWithoutTerms(t *testing.T) {
	s := newStore(t)
	r := dial(t, open(t, s.hosts, ""), small)
	r.Ready()
	var held atomic.Int64
	s.onWrite.Store(new(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		held.Add(1)
		<-r.Context().Done()
	})))
	r.All()
	r.Until("held", func() bool { return held.Load() == 4 })
	s.onWrite.Store(nil)
	s.leader.Store(3)
	r.Led(3)
	r.Clock.Leap(follow.Grace)
	r.Idle()
	r.Ready()
	r.All()
	r.Idle()
	if r.WantEnds(4, 0, 4); s.writes[3].Load() != 4 {
		t.Errorf("the new leader got %d writes", s.writes[3].Load())
	}
}

// The probe must reach a node whose status fails, as a partitioned one's may.
func TestPinNeedsNoStatus(t *testing.T) {
	s := newStore(t)
	r := dial(t, open(t, s.hosts, "HTTP_STATUS=GET /broken"), small)
	r.Client.(loadgen.Pinner).Pin(2)
	r.Ready()
	r.All()
	r.Idle()
	if r.WantEnds(4, 0, 0); s.writes[2].Load() != 4 {
		t.Errorf("node 2 got %d writes", s.writes[2].Load())
	}
}

func TestRequestPathDoesNotAllocate(t *testing.T) {
	p := newProtocol(open(t, newStore(t).hosts, "HTTP_WRITE=POST /{key:base64} [\"{value:base64}\"]\nHTTP_WRITE_OK=200 .ok = true\nHTTP_VALUE=.kvs.0.v"), small)
	textvalue.Seal(p.value, 7)
	body := fmt.Sprintf(`{"ok":true,"kvs":[{"v":"%s"}]}`, p.value)
	wire, reader := fmt.Appendf(nil, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body), http1.Reader{Limit: maxReply}
	if n := testing.AllocsPerRun(100, func() {
		p.encoder.Encode(p.system.api.Write, &httpapi.Fill{Node: p.system.nodes[0], Key: p.key.of(1), Value: p.value})
		_, _, _ = reader.Read(wire)
		reply := httpapi.ReplyIn(reader.Status, reader.Body)
		if p.classify(loadgen.Operation{}, reply).Outcome != loadgen.OK || p.classify(loadgen.Operation{Kind: loadgen.Read}, reply).Value != 7 {
			t.Fatal("misread")
		}
	}); n > 0 {
		t.Errorf("%v allocations per request", n)
	}
}

// Otherwise the verdict blames other processes on an idle host.
func TestStatusCommandCountsAsTheRun(t *testing.T) {
	before := delegated.By(os.Getpid())
	if _, err := runCommand(t.Context(), "STATUS_CMD", "for i in $(seq 20000); do :; done"); err != nil || delegated.By(os.Getpid()) == before {
		t.Errorf("its CPU time was not counted: %v", err)
	}
}

// On a busy host, the output of a command is read some time after the command has exited.
func TestLateOutputIsNoFailure(t *testing.T) {
	if reply, err := runCommand(t.Context(), "STATUS_CMD", "(sleep 0.3; printf leader) &"); err != nil || string(reply.Body) != "leader" {
		t.Errorf("got %q, %v", reply.Body, err)
	}
}
