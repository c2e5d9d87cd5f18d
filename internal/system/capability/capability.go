// Package capability finds out what this host allows a user to do. raftrig doctor prints its
// answers and tests skip on them, so both name the same cause and remedy.
package capability

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
)

// User is who a need is probed for.
type User int

const (
	// Self is the user of this process.
	Self User = iota
	// Ordinary is Nobody if this process is root, and otherwise Self.
	Ordinary
)

// Nobody is the user and group ID that stands in for an ordinary user.
const Nobody = 65534

// Credential runs a command as u. It is nil for the user of this process.
func (u User) Credential() *syscall.Credential {
	if u == Ordinary && os.Geteuid() == 0 {
		return &syscall.Credential{Uid: Nobody, Gid: Nobody}
	}
	return nil
}

func (u User) isRoot() bool { return u == Self && os.Geteuid() == 0 }

// can reports whether a shell script succeeds. Probes try the real operation, because
// containers, kernels and security modules restrict even root in several ways.
func (u User) can(script string, args ...string) bool {
	cmd := exec.Command("/bin/sh", append([]string{"-ec", script}, args...)...)
	cmd.Dir, cmd.Env = "/", []string{"PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: u.Credential()}
	return cmd.Run() == nil
}

// aloneProbe identifies a call of canAlone.
type aloneProbe struct {
	user         User
	script, path string
}

// passedAlone has the probes that have succeeded. Most needs begin with the same ones.
var passedAlone sync.Map

// canAlone is can in namespaces that end with the script, and leave the host as it was.
func (u User) canAlone(script string) bool {
	probe := aloneProbe{u, script, os.Getenv("PATH")}
	if _, passed := passedAlone.Load(probe); passed {
		return true
	}
	unshare := `unshare --map-root-user --net --mount sh -ec "$0"`
	if u.isRoot() {
		unshare = `unshare --net --mount sh -ec "$0"`
	}
	passed := u.can(unshare, script)
	if passed {
		passedAlone.Store(probe, nil)
	}
	return passed
}

// Need returns what the user lacks and how to get it, or "".
type Need func(User) string

// Missing returns what the user lacks of needs, each cause once.
func (u User) Missing(needs ...Need) (all []string) {
	for _, need := range needs {
		if why := need(u); why != "" && !slices.Contains(all, why) {
			all = append(all, why)
		}
	}
	return all
}

// Test is the part of testing.TB that Require uses.
type Test interface {
	Helper()
	Skip(...any)
}

// Require skips a test for the first of needs that the user lacks.
func (u User) Require(t Test, needs ...Need) {
	t.Helper()
	switch why := first(needs...)(u); {
	case why == "":
	case u.Credential() != nil:
		t.Skip("as an ordinary user: " + why)
	default:
		t.Skip(why)
	}
}

// Require is Self.Require.
func Require(t Test, needs ...Need) {
	t.Helper()
	Self.Require(t, needs...)
}

// first is the first of needs that is missing: each is probed only if those before it are met.
func first(needs ...Need) Need {
	return func(u User) string {
		for _, need := range needs {
			if why := need(u); why != "" {
				return why
			}
		}
		return ""
	}
}

// Program is one on the PATH or in sbin, which an ordinary user's PATH lacks.
func Program(name, remedy string) Need {
	return func(User) string {
		for _, path := range []string{name, filepath.Join("/usr/sbin", name), filepath.Join("/sbin", name)} {
			if _, err := exec.LookPath(path); err == nil {
				return ""
			}
		}
		return name + " is missing: " + remedy
	}
}

// Debian is a Program from a Debian package.
func Debian(name, pkg string) Need { return Program(name, "apt install "+pkg) }

// device is one that the user can open for reading and writing.
func device(path, ifAbsent string) Need {
	return func(u User) string {
		var node syscall.Stat_t
		switch {
		case syscall.Stat(path, &node) != nil:
			return "no access to " + path + ": " + ifAbsent + ", or start the container with --device " + path
		case u.can(`: <>"$0"`, path):
			return ""
		case u.isRoot() && node.Uid == 0: // in a user namespace it has another owner
			return "no access to " + path + ": " + ifAbsent + ", or start the container with --device " + path
		}
		return "no access to " + path + ": run as root"
	}
}
