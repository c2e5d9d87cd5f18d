package inventory

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/host/output"
	"raftrig/internal/text/about"
	"raftrig/internal/text/envfile"
)

// Default is the inventory without a file: DefaultNodes nodes on 127.0.0.11 and
// up of this host, client on 127.0.0.10.
func Default() Inventory {
	inv, err := Parse("", "")
	if err != nil {
		panic(err) // the defaults are constants
	}
	return inv
}

// setting is a value and where it was set.
type setting struct {
	value string
	line  int
}

// Load reads an inventory from a .env file. A missing file gives Default.
func Load(path string) (Inventory, error) { return LoadWith(path, nil) }

// LoadWith is Load with the overrides that getenv returns. The values of keys that are
// not the inventory's may have any syntax.
func LoadWith(path string, getenv func(string) string) (Inventory, error) {
	text, err := envfile.Text(path)
	if err != nil {
		return Inventory{}, fmt.Errorf("inventory: %w", err)
	}
	entries, problems := envfile.Scan(path, text)
	for _, p := range problems {
		if p.Key == "" || hostKeyRE.MatchString(p.Key) || generatedKeyRE.MatchString(p.Key) || slices.Contains([]string{"CLUSTER", "CLIENTS", "SPARES", "NON_VOTERS", "NODE_DISK"}, p.Key) {
			return Inventory{}, p.Err
		}
	}
	return fromEntries(path, entries, getenv)
}

// Parse reads the text of an inventory file as Load does.
func Parse(path, text string) (Inventory, error) {
	entries, err := envfile.Parse(path, text)
	if err != nil {
		return Inventory{}, err
	}
	return fromEntries(path, entries, nil)
}

// override replaces settings by those of the environment. TOPOLOGY, RTT and NETNS
// are left alone: in the environment they are options for creating a fleet, and
// would mislabel the records of this one.
func override(settings map[string]setting, getenv func(string) string) {
	set := func(key string) (changed bool) {
		value := strings.TrimSpace(getenv(key))
		if changed = value != "" && value != settings[key].value; changed {
			settings[key] = setting{value: value}
		}
		return changed
	}
	for _, key := range []string{"TRANSPORT", "SSH_USER", "SSH_KEY", "SSH_OPTS", "REMOTE_DIR", "NODE_DISK"} {
		set(key)
	}
	hosts := []string{"CLIENT"}
	for id := 2; id <= MaxClients; id++ {
		hosts = append(hosts, "CLIENT"+strconv.Itoa(id))
	}
	for id := 1; id <= MaxNodes+1; id++ {
		hosts = append(hosts, "NODE"+strconv.Itoa(id))
	}
	for _, host := range hosts {
		if set(host) { // the file's private address and zone are another host's
			delete(settings, host+"_PRIVATE")
			delete(settings, host+"_ZONE")
			delete(settings, "NODE_RTT")
		}
		set(host + "_PRIVATE")
		set(host + "_ZONE")
	}
}

// origin names where a setting comes from. Line 0 is the environment.
func (s setting) origin(path string) string {
	if s.line == 0 {
		return "command line or environment"
	}
	return path + ":" + strconv.Itoa(s.line)
}

// keyword returns a word that has a meaning in lower case, and any other as it is.
func keyword(s string, words ...string) string {
	if lower := strings.ToLower(s); slices.Contains(words, lower) {
		return lower
	}
	return s
}

func fromEntries(path string, entries []envfile.Entry, getenv func(string) string) (_ Inventory, err error) {
	settings := make(map[string]setting)
	for _, e := range entries {
		settings[e.Key] = setting{e.Value, e.Line}
	}
	if getenv != nil {
		override(settings, getenv)
	}
	// take gives a known key's value; an empty value counts as not set.
	take := func(key, or string, check func(string) error) string {
		s := settings[key]
		delete(settings, key)
		if s.value == "" {
			return or
		}
		if e := check(s.value); e != nil && err == nil {
			first, _, _ := strings.Cut(s.value, "\n") // an exported SSH_KEY may be the key itself
			err = about.Option(key, fmt.Errorf("%s: %s=%s: %w", s.origin(path), key, output.Shorten(first), e))
		}
		return s.value
	}

	inv := Inventory{
		Transport: strings.ToLower(take("TRANSPORT", TransportLocal, checkTransport)),
		Topology:  keyword(take("TOPOLOGY", "local", checkWord), "local", "netns", "single_az", "multi_az"),
		SSHUser:   take("SSH_USER", "", checkWord),
		SSHKey:    take("SSH_KEY", "", checkShell),
		SSHOpts:   strings.Fields(take("SSH_OPTS", "", checkShell)),
		RemoteDir: strings.TrimPrefix(take("REMOTE_DIR", "raftrig", checkPath), "~/"),
		Netns:     take("NETNS", "raftrig", CheckNetns),
		NodeRTT:   take("NODE_RTT", "", checkRTT),
		NodeDisk:  take("NODE_DISK", "", checkWord),
	}
	inv.RTT, _ = time.ParseDuration(take("RTT", "", checkTime))
	take("EMULATION", "", inv.setEmulation)
	home := inv.Transport == TransportLocal
	host := func(name string) Host {
		check := checkHost
		if home && inv.Topology == "local" && !strings.HasPrefix(name, "CLIENT") {
			check = checkNode
		}
		h := Host{Addr: take(name, "", check)}
		h.Private = take(name+"_PRIVATE", h.Addr, check)
		h.Zone = take(name+"_ZONE", "", checkWord)
		return h
	}
	named := 0
	for id := 1; id <= MaxNodes; id++ {
		if settings["NODE"+strconv.Itoa(id)].value != "" {
			named = id
		}
	}
	size := max(1, named)
	if home && named == 0 {
		named, size = MaxNodes, DefaultNodes
		for id := 1; id <= named; id++ {
			settings["NODE"+strconv.Itoa(id)] = setting{value: fmt.Sprintf("127.0.0.%d", 10+id)}
		}
	}
	if home && settings["CLIENT"].value == "" {
		settings["CLIENT"] = setting{value: "127.0.0.10"}
	}
	for id := 1; id <= MaxNodes; id++ {
		inv.all = append(inv.all, Node{id, host("NODE" + strconv.Itoa(id))})
	}
	inv.all = inv.all[:max(1, named)]
	inv.Nodes = inv.all[:size]
	inv.Client = host("CLIENT")
	inv.named = []Node{{Host: inv.Client}}
	for id := 2; id <= MaxClients; id++ {
		name := "CLIENT" + strconv.Itoa(id)
		if h := host(name); h.Addr != "" {
			if len(inv.named) < id-1 {
				return Inventory{}, fmt.Errorf("%s: %s is set, and one before it is not: name the clients CLIENT, CLIENT2 and so on", path, name)
			}
			inv.named = append(inv.named, Node{-id, h})
		}
	}
	inv.Clients = inv.named
	count := func(key string, parse func(string) (int, error)) (n int) {
		take(key, "", func(s string) (err error) {
			n, err = parse(s)
			return err
		})
		return n
	}
	clients, given, spares := count("CLIENTS", ParseClients), count("CLUSTER", ParseSize), count("SPARES", ParseSpares)
	inv.NonVoters = count("NON_VOTERS", ParseNonVoters)
	spares += inv.NonVoters
	if err != nil {
		return Inventory{}, err
	}
	if beyond := "NODE" + strconv.Itoa(MaxNodes+1); settings[beyond].value != "" {
		return Inventory{}, fmt.Errorf("%s: %s: a cluster has up to %d nodes", settings[beyond].origin(path), beyond, MaxNodes)
	}

	seen := make(map[string]int)
	for _, n := range inv.all {
		if n.Addr == "" {
			return Inventory{}, about.Option("NODE", fmt.Errorf("%s: NODE%d is not set: name the nodes NODE1, NODE2 and so on", path, n.ID))
		}
		for _, a := range []string{n.Addr, n.Private} {
			if other, ok := seen[a]; ok && other != n.ID {
				return Inventory{}, fmt.Errorf("%s: node %d and node %d are both %s: each needs an address of its own", path, other, n.ID, a)
			}
			seen[a] = n.ID
		}
	}
	if inv.Spares = spares; spares > 0 && given == 0 {
		given = max(1, min(size, named-spares))
	}
	if given > 0 {
		if inv, err = inv.Sized(given); err != nil {
			return Inventory{}, fmt.Errorf("%s: %w", path, err)
		}
	}
	if inv.Client.Addr == "" {
		return Inventory{}, about.Option("CLIENT", fmt.Errorf("%s: CLIENT is not set: name the client's host", path))
	}
	if clients > 0 {
		if inv, err = inv.WithClients(clients); err != nil {
			return Inventory{}, fmt.Errorf("%s: %w", path, err)
		}
	}
	return inv, nil
}
