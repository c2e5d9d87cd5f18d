package wire

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
)

// hello is an agent's first frame.
var hello = fmt.Sprintf("{\"agent\":%d}\n", Protocol)

func TestReadFrames(t *testing.T) {
	t.Parallel()
	var out, complaint bytes.Buffer
	rep, err := ReadFrames(strings.NewReader("Welcome!\n{\"not\":1}\n"+hello+`{"stdout":"YQ=="}
{"stderr":"Yg=="}
{"reply":{"err":"already running (pid 7): stop it first","running":{"PID":7}}}
{"stdout":"c29t"}
`), Request{Stdout: &out, Stderr: &complaint})
	if err != nil || out.String() != "a" || complaint.String() != "b" {
		t.Fatalf("%q %q %v", out.String(), complaint.String(), err)
	}
	var re *RunningError
	if !errors.As(rep.Failure(), &re) || re.PID != 7 {
		t.Fatal(rep.Failure())
	}
	for _, c := range []struct{ text, want string }{
		{"", "connection lost"},
		{hello + "{\"stdout\":\"YQ==\"}\n", "connection lost"},
		{"{\"agent\":1}\n", "its bin/fleet is a different version: run raftrig PRODUCT push"},
		{hello + "Segmentation fault\n", `unexpected output from bin/fleet: "Segmentation fault"`},
		{strings.Repeat("x\n", maxNoiseBytes), "its login shell prints endless output"},
		{hello + strings.Repeat("x", MaxFrameBytes+1), "token too long"},
	} {
		if rep, err := ReadFrames(strings.NewReader(c.text), Request{Stdout: io.Discard}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40q: %v, %v; want %q", c.text, rep, err, c.want)
		}
	}
}

func TestReplyKeepsErrors(t *testing.T) {
	t.Parallel()
	through := func(err error) error {
		var b bytes.Buffer
		w := &FrameWriter{W: &b}
		var rep Reply
		rep.SetErr(err)
		if err := errors.Join(w.Write(Frame{Agent: Protocol}), w.Write(Frame{Reply: &rep})); err != nil {
			t.Fatal(err)
		}
		got, err := ReadFrames(&b, Request{})
		if err != nil {
			t.Fatal(err)
		}
		return got.Failure()
	}
	if err := through(nil); err != nil {
		t.Error(err)
	}
	if err := through(&ExitError{How: "died", LogFile: "/f", Log: []string{"x"}}); err.Error() != "died; /f ends with:\n    x" {
		t.Error(err)
	}
	if err := through(errors.New("plain")); err.Error() != "plain" {
		t.Error(err)
	}
}

func FuzzFrames(f *testing.F) {
	f.Add([]byte("hello\n" + hello + "{\"stdout\":\"YQ==\"}\n{\"reply\":{\"status\":{\"node\":1}}}\n"))
	f.Add([]byte(hello + "{\"reply\":{\"exit\":{\"How\":\"x\"},\"files\":[{\"path\":\"../x\"}]}}\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		rep, err := ReadFrames(bytes.NewReader(b), Request{Stdout: io.Discard, Stderr: io.Discard})
		if (rep == nil) == (err == nil) {
			t.Fatal(rep, err)
		}
		if rep != nil {
			_ = rep.Failure()
		}
	})
}

func FuzzRequest(f *testing.F) {
	f.Add([]byte(`{"protocol":4,"verb":"run","command":{"Argv":["x"]},"signal":2}`), []byte(`{"signal":2}`))
	f.Add([]byte(`{"protocol":1}`), []byte(`{"signal":0}`))
	f.Fuzz(func(t *testing.T, req, ctl []byte) {
		if r, err := ParseRequest(req); err == nil && r.Protocol != Protocol {
			t.Fatal(r)
		}
		if c, err := ParseControl(ctl); err == nil && (c.Signal < 0 || c.Signal > 31) {
			t.Fatal(c)
		}
	})
}

func TestMissingProgramKeepsItsKind(t *testing.T) {
	for _, sent := range []error{&exec.Error{Name: "ping", Err: exec.ErrNotFound}, errors.New(exec.ErrNotFound.Error())} {
		var reply, received Reply
		reply.SetErr(sent)
		line, err := json.Marshal(reply)
		if err := errors.Join(err, json.Unmarshal(line, &received)); err != nil {
			t.Fatal(err)
		}
		if got := received.Failure(); got.Error() != sent.Error() || errors.Is(got, exec.ErrNotFound) != errors.Is(sent, exec.ErrNotFound) {
			t.Errorf("got %#v, want the message and kind of %#v", got, sent)
		}
	}
}
