// Package wire defines the requests that a host serves, and their encoding as
// JSON lines between a fleet and its agents.
package wire

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/files"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/hint"
)

func ParseRequest(line []byte) (Request, error) {
	var req Request
	if err := json.Unmarshal(line, &req); err != nil {
		return req, fmt.Errorf("not a request: %w", err)
	}
	if req.Protocol != Protocol {
		return req, fmt.Errorf("request of version %d, expected %d: run %s", req.Protocol, Protocol, hint.Command("push"))
	}
	return req, nil
}

// ParseControl takes the signals that a call may pass on. A line without one says that
// the caller is there.
func ParseControl(line []byte) (Control, error) {
	var c Control
	if err := json.Unmarshal(line, &c); err != nil {
		return c, fmt.Errorf("not a control line: %w", err)
	}
	for _, known := range Signals {
		if c.Signal == 0 || c.Signal == known {
			return c, nil
		}
	}
	return c, fmt.Errorf("signal %d: cannot be forwarded", c.Signal)
}

// Protocol is the version of what an agent and its caller say to each other.
const Protocol = 4

// A peer that misses aliveCount heartbeats, aliveSeconds apart, is given up.
const AliveSeconds, AliveCount = 5, 3

const (
	// MaxFrameBytes bounds a line of either side.
	MaxFrameBytes = 4 << 20
	// maxNoiseBytes bounds what a login script may print before the agent does.
	maxNoiseBytes = 64 << 10
)

// Request is one thing to do on one host. An agent gets it as its first line.
type Request struct {
	Protocol int                 `json:"protocol"`
	Verb     string              `json:"verb"`
	Inv      inventory.Inventory `json:"inv"`
	Node     inventory.Node      `json:"node"`
	// Dir is the run directory, below the agent's root where it is relative.
	Dir string `json:"dir"`
	// Command is for start and run.
	Command Command `json:"command,omitzero"`
	// Signal is for signal, and for run when its context ends.
	Signal unix.Signal `json:"signal,omitempty"`
	// For makes signal a pause of that length.
	For time.Duration `json:"for_ns,omitempty"`
	// Grace is how long stop, and run when its context ends, wait before SIGKILL.
	Grace time.Duration    `json:"grace_ns,omitempty"`
	Paths []string         `json:"paths,omitempty"` // for list and data; for run, where it writes
	Sums  []string         `json:"sums,omitempty"`  // for home
	Part  json.RawMessage  `json:"part,omitzero"`   // for hold and lacks: what package inject does on this host
	Data  owned.DataAction `json:"data,omitempty"`  // for data
	// Faults says that what run runs may ask for faults.
	Faults bool      `json:"faults,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Leased ends a run as a lease ends: when the caller's heartbeats stop.
	Leased bool `json:"leased,omitempty"`

	// The remaining fields do not travel to an agent.

	// AsRoot starts the agent as root where that is possible.
	AsRoot bool `json:"-"`
	// DieWithParent has the kernel kill a started process when this one ends.
	DieWithParent bool `json:"-"`
	// Again is the process that a start is to replace, if any.
	Again proc.Identity `json:"-"`
	// What run prints, and the signals that are sent on to it.
	Stdout, Stderr io.Writer          `json:"-"`
	Signals        <-chan unix.Signal `json:"-"`
	// What run's command says to who makes faults, and what that answers.
	Said    io.Writer     `json:"-"`
	Answers <-chan []byte `json:"-"`
}

// Control is each further line to an agent. The end of the stream ends the call.
type Control struct {
	Signal unix.Signal `json:"signal,omitempty"`
	Answer []byte      `json:"answer,omitempty"` // for what run runs
}

// Frame is one line from an agent. The first has Agent, the last has Reply, and
// output of either kind is between them.
type Frame struct {
	Agent  int    `json:"agent,omitempty"` // its protocol
	Stdout []byte `json:"stdout,omitempty"`
	Stderr []byte `json:"stderr,omitempty"`
	Said   []byte `json:"said,omitempty"` // to the fleet that started it
	Reply  *Reply `json:"reply,omitempty"`
}

// Reply is what a request gave.
type Reply struct {
	Status Status          `json:"status,omitzero"`
	Stop   proc.StopResult `json:"stop,omitzero"`
	Files  []files.Info    `json:"files,omitempty"`
	Ports  *Ports          `json:"ports,omitempty"`
	// Foreign is for data: the folders that are not raftrig's.
	Foreign []string `json:"foreign,omitempty"`
	// Writing is for list: a run is in progress, so more files may come.
	Writing bool `json:"writing,omitempty"`
	// ExitStatus is that of run: 128 and the signal's number when a signal ended
	// it. Started is when it began, by its host's clock; zero when it did not.
	ExitStatus int       `json:"exit_status,omitempty"`
	Started    time.Time `json:"started,omitzero"`
	// Paused is how long a pause lasted.
	Paused time.Duration `json:"paused_ns,omitempty"`
	// Lacks is what the host lacks for a fault; Met how much met one.
	Lacks string `json:"lacks,omitempty"`
	Met   uint64 `json:"met,omitempty"`

	Err     string        `json:"err,omitempty"`
	Running *RunningError `json:"running,omitempty"`
	Exit    *ExitError    `json:"exit,omitempty"`
	// NotFound means that Err is an exec.ErrNotFound.
	NotFound bool `json:"not_found,omitempty"`
}

// SetErr keeps an error with what callers tell errors apart by.
func (r *Reply) SetErr(err error) {
	if err == nil {
		return
	}
	r.Err, r.NotFound = err.Error(), errors.Is(err, exec.ErrNotFound)
	errors.As(err, &r.Running)
	errors.As(err, &r.Exit)
}

func (r *Reply) Failure() error {
	switch {
	case r.Running != nil:
		return r.Running
	case r.Exit != nil:
		return r.Exit
	case r.NotFound:
		return notFoundError(r.Err)
	case r.Err != "":
		return errors.New(r.Err)
	}
	return nil
}

// notFoundError is the message of another host's exec.ErrNotFound.
type notFoundError string

func (e notFoundError) Error() string { return string(e) }
func (notFoundError) Unwrap() error   { return exec.ErrNotFound }

// FrameWriter writes frames of several goroutines.
type FrameWriter struct {
	mu sync.Mutex
	W  io.Writer
}

func (f *FrameWriter) Write(x Frame) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return json.NewEncoder(f.W).Encode(x)
}

// Output gives a writer whose bytes become frames.
func (f *FrameWriter) Output(make func([]byte) Frame) io.Writer {
	return output.WriterFunc(func(b []byte) (int, error) { return len(b), f.Write(make(b)) })
}

// ErrCut is a stream of frames that ends before its reply.
var ErrCut = errors.New("connection lost")

// ReadFrames reads what an agent says, hands its output on, and returns its
// reply. What stands before the agent's first frame is a login script's.
func ReadFrames(r io.Reader, req Request) (*Reply, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 0, 64<<10), MaxFrameBytes)
	met, noise := false, 0
	for lines.Scan() {
		line := lines.Bytes()
		var f Frame
		err := json.Unmarshal(line, &f)
		if !met {
			if err != nil || f.Agent == 0 {
				if noise += len(line) + 1; noise > maxNoiseBytes {
					return nil, errors.New("its login shell prints endless output")
				}
				continue
			}
			if f.Agent != Protocol {
				return nil, errors.New("its bin/fleet is a different version: run " + req.Inv.Product.Command("push"))
			}
			met = true
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("unexpected output from bin/fleet: %q", output.Shorten(string(bytes.ToValidUTF8(line, nil))))
		}
		for _, out := range []struct {
			w    io.Writer
			text []byte
		}{{req.Stdout, f.Stdout}, {req.Stderr, f.Stderr}, {req.Said, f.Said}} {
			if len(out.text) > 0 && out.w != nil {
				if _, err := out.w.Write(out.text); err != nil {
					return nil, err
				}
			}
		}
		if f.Reply != nil {
			return f.Reply, nil
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	return nil, ErrCut
}
