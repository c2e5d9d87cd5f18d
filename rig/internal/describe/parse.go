package describe

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
)

// Parse reads the output of "make -p rig-describe": pairs of a field's name and one of its words,
// each ended by NUL, followed by make's database. If make knows the root folder by an alias, the
// description has the real paths, which nodes and records require.
func Parse(output, alias, root string) *Description {
	parts := strings.Split(output, "\x00")
	r := &reader{fields: map[string][]string{}}
	printed := map[string]bool{}
	for i := 1; i+2 < len(parts); i += 2 {
		name, word := parts[i], strings.ReplaceAll(parts[i+1], alias, root)
		r.fields[name] = append(r.fields[name], word)
		printed[name] = printed[name] || word != ""
	}
	d := &Description{
		Product:      r.text("product"),
		Missing:      r.text("missing"),
		Rules:        r.text("rules"),
		Profile:      r.text("profile"),
		Version:      r.text("version"),
		HTTP:         r.flag("describes-http"),
		Tunable:      r.text("tunable"),
		FaultsRate:   read(r, "faults-rate", "FAULTS_RATE", typed.Rate),
		Capabilities: r.capabilities(),
		Server:       r.server(),
		Config:       r.config(),
		Client:       r.client(),
		Sidecar:      sidecarOf(r.text("beside"), r.list("beside-cmd"), r.list("beside-left")),
		Groups:       r.groups(),
		Targets:      parseTargets(parts[len(parts)-1]),
		Options:      option.ParseVars(r.list("value")),
		Asked:        option.ParseVars(r.list("asked")),
		printed:      printed,
	}
	d.Invalid = r.invalid
	return d
}

// reader converts the words of fields to their types.
type reader struct {
	fields map[string][]string
	// invalid reports the first malformed value.
	invalid error
}

func (r *reader) capabilities() catalog.Capabilities {
	return catalog.Capabilities{
		Frontend:       r.text("frontend"),
		Durabilities:   r.list("durabilities"),
		ApplyFrontends: r.list("apply-frontends"),
		MaxGroups:      read(r, "max-groups", "MAX_GROUPS", count).Value,
		DefaultReads:   r.text("default-reads"),
		FollowerReads:  r.list("follower-reads"),
		FixedMembers:   r.flag("fixed-members"),
		NoLearners:     r.flag("no-learners"),
		NoReturn:       r.flag("no-return"),
		NoTransfer:     r.flag("no-transfer"),
		Unsupported:    r.text("unsupported"),
	}
}

func (r *reader) server() Server {
	port, _ := strconv.Atoi(r.text("declared-port")) // only an HTTP description requires a number, and checks it
	return Server{
		Command:         withEnvironment(r.list("server-env"), r.list("server")),
		Env:             r.list("server-env"),
		Unsplittable:    r.text("shell-command"),
		ExpandedEarly:   r.flag("early-command"),
		Program:         r.text("declared-program"),
		ProgramOption:   r.text("program-option"),
		Files:           r.list("server-files"),
		Data:            r.text("data"),
		FlagsMoveData:   r.flag("moved-data"),
		Ignored:         r.list("ignored"),
		Port:            port,
		PortText:        r.text("declared-port"),
		SharedMemory:    read(r, "shm-mib", "SHM_MIB", sharedMemory).Value,
		Durability:      r.text("declared-durable"),
		ElectionTimeout: read(r, "declared-timeout", "SERVER_ELECTION_TIMEOUT", electionTimeout).Value,
		PreVote:         read(r, "declared-pre-vote", "PRE_VOTE", preVote).Value,
		Cold:            read(r, "cold", "COLD", typed.Duration),
		StartFlags:      r.list("start-flags"),
		StartNote:       r.text("start-note"),
		HandsOver:       r.flag("hands-over"),
		AfterStop:       r.list("after-stop"),
		Leftovers:       r.list("left"),
	}
}

func (r *reader) config() Config {
	c := Config{File: r.text("config"), Data: r.text("config-data"), Folders: r.list("config-folders"), Entries: r.list("config-entries")}
	for _, word := range r.list("config-replaces") {
		c.Replaces = append(c.Replaces, strings.Split(word, ":"))
	}
	return c
}

func (r *reader) client() Client {
	return Client{
		Program:      r.text("client"),
		Files:        r.list("client-files"),
		Flags:        r.list("client-flags"),
		ClusterFlags: r.list("cluster-flags"),
		Form:         r.list("form"),
		Window:       Window{Writes: read(r, "window-writes", "WINDOW_WRITES", count).Value, Settings: r.text("window-settings")},
	}
}

func (r *reader) groups() Groups {
	return Groups{
		MemoryKiB: read(r, "group-kib", "GROUP_KIB", count).Value,
		OpenFiles: read(r, "group-files", "GROUP_FILES", count).Value,
		Design:    r.text("group-design"),
		ByAdapter: r.flag("groups-by-adapter"),
	}
}

// list leaves no spare capacity, so that commands which share a list can each append to it.
func (r *reader) list(field string) []string { return slices.Clip(r.fields[field]) }

func (r *reader) text(field string) string { return strings.Join(r.fields[field], " ") }

// flag follows make's convention that any text is true, except for the spellings of false, such as 0.
func (r *reader) flag(field string) bool {
	text := strings.TrimSpace(r.text(field))
	on, err := typed.Bool(text)
	return on || err != nil && text != ""
}

// read parses a field, which is zero if it is empty. variable is its name in a Makefile.
func read[T any](r *reader, field, variable string, parse func(string) (T, error)) Parsed[T] {
	text := strings.TrimSpace(r.text(field))
	if text == "" {
		return Parsed[T]{}
	}
	value, err := parse(text)
	if err == nil {
		return Parsed[T]{Value: value}
	}
	err = exit.Usagef("%s=%s: %v", variable, text, err)
	if r.invalid == nil {
		r.invalid = err
	}
	return Parsed[T]{Err: err}
}

func count(text string) (int, error) {
	n, err := typed.Count(text)
	if err != nil || n < 0 {
		return 0, errors.New("expected a whole number, such as 64")
	}
	return int(n), nil
}

// electionTimeout requires a unit, because servers commonly count in milliseconds and raftrig in seconds.
func electionTimeout(text string) (time.Duration, error) {
	timeout, err := typed.Duration(text)
	lacksUnit := strings.Trim(text, "0123456789.") == ""
	if err != nil || timeout <= 0 || lacksUnit {
		return 0, errors.New("expected the servers' election timeout with its unit, such as 1s or 500ms")
	}
	return timeout, nil
}

func preVote(text string) (*bool, error) {
	on, err := typed.Bool(text)
	if err != nil {
		return nil, errors.New("expected 1 if the servers use pre-vote, and otherwise 0")
	}
	return &on, nil
}

// sharedMemory adds terms such as 256 and 128/node.
func sharedMemory(text string) (SharedMemory, error) {
	var total SharedMemory
	for term := range strings.FieldsSeq(text) {
		number, perNode := strings.CutSuffix(term, "/node")
		mib, err := count(number)
		switch {
		case err != nil:
			return SharedMemory{}, errors.New("expected MiB as terms to add, such as 256 or 128/node")
		case perNode:
			total.PerNodeMiB += mib
		default:
			total.FixedMiB += mib
		}
	}
	return total, nil
}

// WorkdirPrefix begins the assignment in Server.Command that stands for SERVER_WORKDIR.
const WorkdirPrefix = "PWD="

// withEnvironment puts SERVER_ENV.NAME and SERVER_WORKDIR before a command, as a shell's assignments.
func withEnvironment(env, command []string) []string {
	if command == nil {
		return nil
	}
	var assignments []string
	for _, word := range env {
		word = strings.TrimSpace(word) // a comment at the end of a line leaves its spaces
		if dir, ok := strings.CutPrefix(word, "SERVER_WORKDIR="); ok {
			word = WorkdirPrefix + dir
		}
		assignments = append(assignments, strings.TrimPrefix(word, "SERVER_ENV."))
	}
	slices.Sort(assignments)
	return slices.Clip(append(assignments, command...))
}

// sidecarOf takes the words of BESIDE_CMD: a command, and after "--" perhaps another that waits until it is ready.
func sidecarOf(name string, words, leftovers []string) Sidecar {
	s := Sidecar{Name: name, Command: words, Leftovers: leftovers}
	if i := slices.Index(words, "--"); i >= 0 {
		s.Command, s.Ready = words[:i:i], words[i+1:]
	}
	return s
}
