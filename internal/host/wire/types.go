package wire

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/started"
	"raftrig/internal/text/hint"
)

// FaultsEnv is the variable by which fleet tells a client how to ask it for faults: the
// number of an open stream, or a command, as a JSON array, that serves on its stdin
// and stdout.
const FaultsEnv = "RAFTRIG_FAULTS"

// Default times.
const (
	// DefaultSettle is how long start watches a new process for an early end.
	DefaultSettle = 300 * time.Millisecond
	// DefaultGrace is how long stop waits after SIGTERM before SIGKILL.
	DefaultGrace = 10 * time.Second
)

// State is what a node's process is doing.
type State string

// States of a node.
const (
	Running State = "running" // its process lives
	Stopped State = "stopped" // its process lives and is held by SIGSTOP
	Dead    State = "dead"    // it was started, and ended without stop
	Down    State = "down"    // it was not started, or stop ended it
)

// Status describes one node. PID and Argv are those of the last start and
// absent when down; the figures are zero unless the process lives.
type Status struct {
	Node     int      `json:"node"`
	Host     string   `json:"host"`
	State    State    `json:"state"`
	PID      int      `json:"pid,omitempty"`
	UptimeS  float64  `json:"uptime_s"`
	CPUS     float64  `json:"cpu_s"`     // user and system time of the process
	RSSBytes int64    `json:"rss_bytes"` // resident set
	Argv     []string `json:"argv,omitempty"`
	// Data is its data folder, if the start has named it.
	Data string `json:"data,omitempty"`
	// Outdated says that it runs "from before FILE was replaced".
	Outdated string `json:"outdated,omitempty"`
}

// Alive says whether the node has a process.
func (s Status) Alive() bool { return s.State == Running || s.State == Stopped }

// Command is what start runs on each node. Package fleet documents the
// placeholders in Argv.
type Command struct {
	Argv []string
	// Env are KEY=VALUE pairs added to the environment.
	Env []string
	// Settle is how long start watches for an early end; 0 means DefaultSettle.
	Settle time.Duration
	// Port, unless it is 0, ends that watch as soon as the process listens on it.
	Port int `json:",omitempty"`
	// Setup is set by raftrig's own commands.
	Setup *started.Setup `json:",omitempty"`
}

// Ports says who listens at a node's address.
type Ports struct {
	Alive    bool
	Declared *started.Declared
	// Own are the sockets of the node's processes, at any address.
	Own []netip.AddrPort
	// Hosts and Taken are those of started.Node.
	Hosts []string
	Taken []int
}

// RunningError is start's refusal of a node that runs.
type RunningError struct {
	PID int
	// Differs says what it does not have in common with what was to be started;
	// empty when it is the same.
	Differs string
	// Product is set by the caller's host, for the command that the message recommends.
	Product hint.Product `json:"-"`
}

func (e *RunningError) Error() string {
	if e.Differs != "" {
		return fmt.Sprintf("is already running, but %s: run %s, or stop it first", e.Differs, e.Product.Command("restart"))
	}
	return fmt.Sprintf("already running (pid %d): stop it first", e.PID)
}

// ExitError is a process that ended when it should have run.
type ExitError struct {
	// How is the end: "exit status 1", "signal: killed", "dead" when not known.
	How string
	// LogFile is the node's log, and Log its last lines; empty when it was
	// never started.
	LogFile string
	Log     []string
	// Cause is the line of the log that says why, if that is not simply the last one.
	Cause string `json:",omitempty"`
}

func (e *ExitError) Error() string {
	switch {
	case e.LogFile == "":
		return e.How
	case e.Cause != "":
		return e.How + ": " + e.Cause + "; see " + e.LogFile
	case len(e.Log) == 0:
		return e.How + "; " + e.LogFile + " is empty"
	}
	return e.How + "; " + e.LogFile + " ends with:\n    " + strings.Join(e.Log, "\n    ")
}

// Signals are those that Signal may be asked for by name.
var Signals = map[string]unix.Signal{
	"STOP": unix.SIGSTOP, "CONT": unix.SIGCONT, "TERM": unix.SIGTERM,
	"KILL": unix.SIGKILL, "INT": unix.SIGINT, "QUIT": unix.SIGQUIT, "HUP": unix.SIGHUP,
}
