package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/ssh"
	"raftrig/internal/host/inventory"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
	"raftrig/internal/text/envfile"
)

// Topologies, the values of Settings.Topology.
const (
	MultiAZ  = "multi_az"  // a node a zone
	SingleAZ = "single_az" // all in one placement group
)

// Settings are what a fleet is made with, beside deploy/terraform.tfvars. Empty
// ones keep what Deploy was last given, or leave the choice to that file and to variables.tf.
type Settings struct {
	Dir      string // the terraform files and their state; Plan and Deploy create it; "" is that of Root's fleet
	Root     string // the directory with bin/, results/ and .env; "" is the parent of Dir
	Topology string // MultiAZ or SingleAZ; "" is that of the fleet, and MultiAZ for a new one
	Nodes    int    // 3, 5 or 7; 0 is as many as there are, and 3 for a new fleet
	Clients  int    // hosts for the load, 1 to 8; 0 is as many as there are, and 1 for a new fleet
	// Spares are further node hosts. Without SparesSet a fleet keeps those that it has.
	Spares    int
	SparesSet bool
	// Key is the file of the private ssh key; its public half is Key.pub. Empty
	// is the key in ~/.ssh that the hosts know.
	Key        string
	CIDR       string // from where the hosts can be reached
	NodeType   string
	ClientType string
	// SSHUser, SSHOpts and RemoteDir go to .env as they are.
	SSHUser, SSHOpts, RemoteDir string

	// TTL is when the hosts end themselves, from now on, if nobody uses them; 0 is never.
	// Without TTLSet they stay for DefaultTTL at least.
	TTL    time.Duration
	TTLSet bool

	Replace string        // a host to make anew: node1 and so on, client, client2
	Wait    time.Duration // how long hosts may take to come up; 0 is not to wait
	Yes     bool          // no question
	JSON    bool          // Plan returns terraform's JSON document
}

// DefaultTTL is that of a host that was told nothing (ttl.sh).
const DefaultTTL = 8 * time.Hour

// DefaultWait is how long hosts may take to come up.
const DefaultWait = 10 * time.Minute

// ttl is what ttl.sh is given.
func (s *Settings) ttl() string {
	switch {
	case !s.TTLSet:
		return fmt.Sprintf("+%.0f", DefaultTTL.Seconds())
	case s.TTL == 0:
		return "3153600000" // a hundred years
	}
	return fmt.Sprintf("%.0f", s.TTL.Seconds())
}

// hostNames are the hosts of a fleet as terraform knows them: the nodes in their
// order, then the clients.
func hostNames(nodes, clients int) []string {
	var names []string
	for id := range nodes {
		names = append(names, fmt.Sprintf("node%d", id+1))
	}
	names = append(names, "client")
	for id := 2; id <= clients; id++ {
		names = append(names, fmt.Sprintf("client%d", id))
	}
	return names
}

// check validates the settings, and unpacks the terraform files where they are needed.
func (s *Settings) check(create bool) error {
	dir, err := filepath.Abs(s.Dir)
	if err != nil {
		return err
	}
	s.Dir = dir
	if s.Topology != "" && s.Topology != MultiAZ && s.Topology != SingleAZ {
		return about.Option("TOPOLOGY", exit.Usagef("TOPOLOGY=%s: expected %s or %s", s.Topology, MultiAZ, SingleAZ))
	}
	if s.Wait < 0 {
		return about.Option("WAIT", exit.Usagef("WAIT=%s: expected a duration, or 0 not to wait", s.Wait))
	}
	if s.Nodes != 0 && (s.Nodes < 3 || s.Nodes > inventory.MaxNodes || s.Nodes%2 == 0) {
		return about.Option("CLUSTER", exit.Usagef("CLUSTER=%d: expected 3, 5 or 7 nodes", s.Nodes))
	}
	if s.Clients < 0 || s.Clients > inventory.MaxClients {
		return about.Option("CLIENTS", exit.Usagef("CLIENTS=%d: expected 1 to %d", s.Clients, inventory.MaxClients))
	}
	if s.TTL < 0 || s.TTL > 0 && s.TTL < time.Second || s.TTL > maxTTL {
		return about.Option("TTL", exit.Usagef("TTL=%s: expected a duration such as 8h, up to a year, or 0 for never", s.TTL))
	}
	if err := s.unpack(create); err != nil {
		return err
	}
	if !osfile.Exists(filepath.Join(dir, "hosts.tf")) {
		return exit.Usagef("%s: not the folder of the terraform files: set DEPLOY_DIR to the fleet's directory, or to a new one for a new fleet", dir)
	}
	return nil
}

const maxTTL = 366 * 24 * time.Hour

// root is raftrig's folder.
func (s *Settings) root() string { return cmp.Or(s.Root, filepath.Dir(s.Dir)) }

// env is the inventory.
func (s *Settings) env() string { return filepath.Join(s.root(), ".env") }

// keyPair finds the ssh key: the private half's file and the public half. known
// is the public half that a fleet's hosts know, "" when there is none.
func (s *Settings) keyPair(known string) (file, public string, err error) {
	if s.Key != "" {
		if file, err = ssh.KeyFile(s.Key); err == nil {
			public, err = publicHalf(file)
		}
		return file, public, err
	}
	for _, name := range []string{"id_ed25519", "id_rsa"} {
		if file, err = ssh.KeyFile("~/.ssh/" + name); err != nil {
			return "", "", err
		}
		if public, err = publicHalf(file); err == nil && (known == "" || public == known) {
			return file, public, nil
		}
	}
	if known != "" {
		return "", "", exit.Usagef("the hosts' key is not in ~/.ssh: set SSH_KEY=FILE")
	}
	return "", "", about.Option("SSH_KEY", exit.Usagef("no ssh key in ~/.ssh: SSH_KEY=FILE names one, ssh-keygen -t ed25519 makes one"))
}

// publicHalf gives kind and key, without the comment.
func publicHalf(file string) (string, error) {
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return "", about.Option("SSH_KEY", exit.Usagef("SSH_KEY=%s: no such file: ssh-keygen -t ed25519 -f %s makes it", file, file))
	}
	text, err := os.ReadFile(file + ".pub")
	if errors.Is(err, fs.ErrNotExist) {
		return "", about.Option("SSH_KEY", exit.Usagef("SSH_KEY=%s: its public key %s.pub is missing: ssh-keygen -y -f %s >%s.pub", file, file, file, file))
	}
	if err != nil {
		return "", err
	}
	words := strings.Fields(string(text))
	if len(words) < 2 {
		return "", exit.Usagef("%s.pub: no public key: ssh-keygen -y -f %s >%s.pub", file, file, file)
	}
	if words[0] != "ssh-ed25519" && words[0] != "ssh-rsa" {
		return "", about.Option("SSH_KEY", exit.Usagef("SSH_KEY=%s: EC2 accepts only ED25519 and RSA keys, not %.40q: ssh-keygen -t ed25519 makes one", file, words[0]))
	}
	return words[0] + " " + words[1], nil
}

// open gives the hosts as the fleet's commands will have them.
func (s *Settings) open(h *hosts, key string) (*fleet.Fleet, error) {
	inv, err := s.parse(h, key)
	if err != nil {
		return nil, err
	}
	return fleet.Open(inv, s.root(), "run/deploy")
}

// parse returns the inventory of all hosts, after it has checked them together with the user's lines of .env.
func (s *Settings) parse(h *hosts, key string) (inventory.Inventory, error) {
	old, err := envfile.Text(s.env())
	if err == nil {
		_, err = envfile.Parse(s.env(), old) // for the user's line numbers
	}
	if err != nil {
		return inventory.Inventory{}, err
	}
	inv, err := inventory.Parse(s.env(), inventory.MergeEnv(s.inventory(h, key), old))
	if err == nil { // whatever the user's CLUSTER and CLIENTS select, all hosts count here
		inv, err = inventory.Parse(s.env(), fmt.Sprintf("%sSPARES=%d\n", s.inventory(h, key), h.spares))
	}
	return inv, err
}
