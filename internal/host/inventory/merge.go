package inventory

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"raftrig/internal/text/envfile"
	"raftrig/internal/text/lazyre"
)

// The first line of a generated file tells which command wrote it. The user's own
// lines follow endMark; files of earlier releases do not have that line.
const (
	DeployMark = "# Written by make deploy and make env, and removed by the next."
	NetnsMark  = netnsStart + " raftrig destroy removes them and this file."
	netnsStart = "# Network namespaces of this host;" // stored files name other commands after it
	endMark    = "# Your own settings below this line are kept."
)

var (
	// hostKeyRE matches the keys that are true of one fleet only.
	hostKeyRE = lazyre.New(`^(TRANSPORT|TOPOLOGY|NODE_RTT|FLEET_ARCH|(NODE[0-9]+|CLIENT[0-9]*)(_PRIVATE|_ZONE)?)$`)
	// generatedKeyRE matches the other keys that commands write.
	generatedKeyRE = lazyre.New(`^(SSH_USER|SSH_KEY|SSH_OPTS|REMOTE_DIR|NETNS|RTT|DELAY)$`)
)

// ownLines returns what the user wrote in an inventory file, without the hosts.
func ownLines(text string) string {
	text = envfile.Without(text, hostKeyRE.MatchString)
	first, rest, _ := strings.Cut(text, "\n")
	if first != DeployMark && !strings.HasPrefix(first, netnsStart) {
		return text
	}
	generated, own, marked := strings.Cut(rest, endMark+"\n")
	if marked {
		generated = strings.Replace("\n"+generated, "\nDATA_DIR=/data\n", "\n", 1)[1:]
		generated = envfile.Without(generated, func(key string) bool { return key == "CLUSTER" }) // written beside spare hosts
	}
	return envfile.Without(generated, generatedKeyRE.MatchString) + own
}

// MergeEnv returns the generated lines followed by the user's own lines from old.
// Where both set a key, the user's line stays if it has the same value or the key
// is DATA_DIR; otherwise the generated one does.
func MergeEnv(generated, old string) string {
	own := ownLines(old)
	theirs, ours := values(own), values(generated)
	stays := func(key string) bool {
		value, set := theirs[key]
		fresh, clash := ours[key]
		return set && (!clash || value == fresh || key == "DATA_DIR")
	}
	return envfile.Without(generated, stays) + endMark + "\n" +
		envfile.Without(own, func(key string) bool { _, clash := ours[key]; return clash && !stays(key) })
}

// values skips the lines that do not parse; Parse reports them.
func values(text string) map[string]string {
	entries, _ := envfile.Scan("", text)
	all := make(map[string]string)
	for _, e := range entries {
		all[e.Key] = e.Value
	}
	return all
}

// NamesHosts reports whether text describes anything but the default fleet.
func NamesHosts(text string) bool {
	for key, value := range values(text) {
		if hostKeyRE.MatchString(key) && key != "NODE_RTT" && value != "" && !strings.EqualFold(value, "local") {
			return true
		}
	}
	return false
}

// ClearEnv reduces a file to the user's own lines, and removes it if there are none.
func ClearEnv(path string) error {
	text, err := envfile.Text(path)
	if err != nil {
		return err
	}
	target, _ := os.Readlink(path)
	if own := ownLines(text); strings.TrimSpace(own) != "" || target != "" {
		return write(path, own)
	}
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
