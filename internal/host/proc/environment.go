package proc

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Environment is what the programs of one command inherit. A process may serve several commands at
// once, so it cannot keep this in its own environment. The zero value stands for this process's.
type Environment struct {
	// Vars are NAME=value pairs. Of two with the same name, the last counts.
	Vars []string
	// Dir is the working directory, from which relative paths count.
	Dir string
}

// Environ returns a copy of the variables, with each name once.
func (e Environment) Environ() []string { return (&exec.Cmd{Env: e.Vars}).Environ() }

// Getenv returns the value of a variable, or "".
func (e Environment) Getenv(name string) string {
	if e.Vars == nil {
		return os.Getenv(name)
	}
	for _, pair := range slices.Backward(e.Vars) {
		if value, ok := strings.CutPrefix(pair, name+"="); ok {
			return value
		}
	}
	return ""
}

// Abs returns the absolute form of a path.
func (e Environment) Abs(path string) (string, error) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(e.Dir, path)
	}
	return filepath.Abs(path)
}

// LookPath returns the absolute path of a program. Like exec.LookPath, it accepts none from a
// relative folder of the PATH.
func (e Environment) LookPath(program string) (string, error) {
	if strings.Contains(program, "/") {
		path, err := e.Abs(program)
		if err != nil {
			return "", err
		}
		if _, err := exec.LookPath(path); err != nil {
			return "", &exec.Error{Name: program, Err: errors.Unwrap(err)}
		}
		return path, nil
	}
	for _, dir := range filepath.SplitList(e.Getenv("PATH")) {
		if path, err := exec.LookPath(filepath.Join(dir, program)); err == nil && filepath.IsAbs(dir) {
			return path, nil
		}
	}
	return "", &exec.Error{Name: program, Err: exec.ErrNotFound}
}

// CloseInherited keeps a command from getting the descriptors that this process has inherited, as
// from make or a test harness. A server would hold such a pipe or lock for as long as it runs.
// They stay open here, because a later make needs those of its job server.
func CloseInherited(cmd *exec.Cmd) {
	const firstExtra = 3                      // after the standard streams
	entries, _ := os.ReadDir("/proc/self/fd") // without /proc, no node can be identified either
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		if err != nil || flags&unix.FD_CLOEXEC != 0 {
			continue
		}
		for firstExtra+len(cmd.ExtraFiles) <= fd {
			cmd.ExtraFiles = append(cmd.ExtraFiles, nil) // the child closes the descriptor of a nil file
		}
	}
}
