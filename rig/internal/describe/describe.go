// Package describe reads the description of a product, which "make rig-describe" prints for one
// set of options. mk/describe.mk names each field and the variable behind it, and
// docs/product-reference.md explains those variables.
package describe

import (
	"strconv"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
)

// Description is what a product's Makefile says for one set of options. Commands share it, so
// they must not modify its lists.
type Description struct {
	// Product is empty if the Makefile describes none.
	Product string
	// Missing is what this host lacks to build the server, or empty.
	Missing string
	// Rules names Go code in linked.Rules that derives some of the server's settings, such as braft's
	// replication window from the round trip. It is empty for most products.
	Rules string
	// Profile is the chosen set of server settings, stock or tuned. Version is the server's release.
	Profile, Version string
	// HTTP is set if the Makefile describes the server's HTTP API, so that raftrig's generic HTTP client
	// sends the load instead of a client of the product's own.
	HTTP bool
	// Tunable lists the settings and values that the command tune tries, unless the user gives TRY.
	Tunable string
	// FaultsRate is the rate of a run with faults in requests per second, or 0 for the usual one.
	FaultsRate Parsed[int64]

	Capabilities catalog.Capabilities
	Server       Server
	Config       Config
	Client       Client
	Sidecar      Sidecar
	Groups       Groups
	Targets      Targets // of make

	// Options are those that the Makefile sets.
	Options []option.Var
	// Asked has the values of further variables of the Makefile, such as those that a configuration file
	// uses as placeholders. The caller lists their names in rig_asked on make's command line.
	Asked []option.Var

	// Invalid reports the first variable with a malformed value, whose field is then zero. The
	// description remains usable, so that such a mistake does not keep a cluster from being stopped.
	Invalid error

	// printed has the names of the fields for which make printed a value, which tells an unset field from a zero.
	printed map[string]bool
}

// Parsed is a value with its own error. Zero is a valid value of such a field, so a malformed one must
// not pass for zero.
type Parsed[T any] struct {
	Value T
	Err   error
}

// Server says how a node is started and stopped.
type Server struct {
	// Command is as a shell writes it: assignments, and then the program with its arguments.
	// Each SERVER_ENV.<name> and SERVER_WORKDIR are among the assignments, so that whatever looks for the
	// data folder or an option in the command covers them too.
	Command []string
	// Env has only those variables, under their names in the Makefile.
	Env []string
	// Unsplittable is the text of a SERVER_CMD that is not a list of words, as with an unclosed quote or a
	// shell operator. Command is then nil, and a start is refused.
	Unsplittable string
	// ExpandedEarly is set if an HTTP server's SERVER_CMD is assigned with :=. make has then expanded it before
	// $(SERVER_BIN) and $(data) were defined, so a start is refused.
	ExpandedEarly bool

	// Program is SERVER_BIN, and ProgramOption the option that replaces it, if there is one.
	Program, ProgramOption string
	// Files are copied to each node's host.
	Files []string
	// Data is a node's data folder, with placeholders such as {id} that are filled in for each node.
	Data string
	// FlagsMoveData is set if SERVER_FLAGS or the server's configuration names a data folder.
	FlagsMoveData bool
	// Ignored are the options that a configuration file in SERVER_FLAGS overrides.
	Ignored []string
	// Port is 0 unless PortText, the PORT as written, is a number.
	Port     int
	PortText string
	// SharedMemory is what the nodes require of /dev/shm.
	SharedMemory SharedMemory

	// Durability, ElectionTimeout and PreVote are declared for a server that does not report them.
	// They are zero if unknown.
	Durability      string
	ElectionTimeout time.Duration
	PreVote         *bool
	// Cold is how long the servers are slow after their start, and so the least warm-up that they need.
	Cold Parsed[time.Duration]

	// StartFlags are further flags of "fleet start", and StartNote is printed at each start.
	StartFlags []string
	StartNote  string
	// HandsOver is set if a leader that is told to stop first tries to transfer its leadership.
	HandsOver bool
	// AfterStop is a command that runs on a node's host after the node has stopped.
	AfterStop []string
	// Leftovers are the paths outside its run folder that a killed node leaves behind.
	Leftovers []string
}

// Mentions reports whether the command contains a text.
func (s Server) Mentions(text string) bool {
	return strings.Contains(strings.Join(s.Command, " "), text)
}

// SharedMemory is a demand for space in /dev/shm.
type SharedMemory struct{ FixedMiB, PerNodeMiB int }

// MiB returns the demand of so many nodes on one host.
func (m SharedMemory) MiB(nodes int) int { return m.FixedMiB + nodes*m.PerNodeMiB }

// Config is about the servers' configuration file. Only the products that come with raftrig have more
// than the File.
type Config struct {
	// File is SERVER_CONFIG as written.
	File string
	// Data replaces {data} in the file. It is empty if Server.Data does.
	Data string
	// Replaces lists the options whose effect the file takes over: they do nothing unless the file has a
	// placeholder for them. An entry has the option's name, and then any other placeholder with its value,
	// as in {"ELECTION_TIMEOUT", "ELECTION_MS"}.
	Replaces [][]string
	// Folders are the YAML keys whose values must lie in the node's data folder. The file must have the first.
	Folders []string
	// Entries are the file's further keys whose values the client needs.
	Entries []string
}

// Client says how the product's client is run.
type Client struct {
	Program string
	// Files are copied to the client's host.
	Files []string
	// Flags are the product's own flags for its client. ClusterFlags is the complete list: the flags for
	// the cluster's addresses and topology, and then Flags.
	Flags, ClusterFlags []string
	// Form is the client's command that forms a cluster of started nodes. It is nil if they do so themselves.
	Form []string
	// Window lets the client tell when the load has filled the leader's replication window.
	Window Window
}

// Window is the replication window: the most writes that the leader replicates per round trip.
// It is zero if unknown.
type Window struct {
	Writes int
	// Settings names the server's settings that determine it.
	Settings string
}

// Flags tell a client the window.
func (w Window) Flags() []string {
	if w.Writes == 0 {
		return nil
	}
	flags := []string{"-window-writes", strconv.Itoa(w.Writes)}
	if w.Settings != "" {
		flags = append(flags, "-window-settings", w.Settings)
	}
	return flags
}

// Sidecar is a process that runs on the client's host while the nodes do, such as Aeron's media
// driver. A Makefile calls it BESIDE. The Name is empty if there is none.
type Sidecar struct {
	Name string
	// Ready returns when the started Command is ready. It may be nil.
	Command, Ready []string
	Leftovers      []string
}

// Groups says how a node hosts several Raft groups.
type Groups struct {
	// MemoryKiB and OpenFiles are what each group takes on a node.
	MemoryKiB, OpenFiles int
	// Design says what the groups share, in a sentence or two.
	Design string
	// ByAdapter is set if raftrig's adapter runs the groups, and not the library.
	ByAdapter bool
}

// TakesConfig reports whether the servers are given the file that SERVER_CONFIG names.
func (d *Description) TakesConfig() bool { return d.Server.Mentions("{config}") }

// Unmodified reports whether the server is a third party's program that knows nothing of raftrig. Only
// then are variables such as SERVER_PROGRAM checked, because another Makefile may use those names for
// something else. The evidence is any declaration that exists for such servers: an HTTP API, a list of
// durabilities, a configuration file or a data folder as a placeholder.
func (d *Description) Unmodified() bool {
	return d.HTTP || d.Capabilities.Durabilities != nil || d.TakesConfig() || d.Server.Mentions("{data}")
}
