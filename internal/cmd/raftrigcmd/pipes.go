package raftrigcmd

import (
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"raftrig/internal/render/terminal"
	"raftrig/rig"
)

// outputClosed reports whether the standard output or error has lost its reader.
func outputClosed() bool {
	outputs := []unix.PollFd{{Fd: 1}, {Fd: 2}} // errors are reported without being requested
	for {
		if n, err := unix.Poll(outputs, 0); err != unix.EINTR {
			return n > 0
		}
	}
}

// hidingClosedPipe hides a closed pipe from the programs that a goal runs, such as make and a
// product's hooks, which SIGPIPE would kill.
func hidingClosedPipe(s rig.Streams) rig.Streams {
	stdout, stderr := pipeOf(s.Stdout), pipeOf(s.Stderr)
	if stdout != nil {
		s.Stdout = lossy{s.Stdout}
	}
	if os.SameFile(stdout, stderr) {
		s.Stderr = s.Stdout // one writer keeps the order of the lines
	} else if stderr != nil {
		s.Stderr = lossy{s.Stderr}
	}
	return s
}

// pipeOf returns nil unless w leads to a program other than raftrig's screen.
func pipeOf(w io.Writer) fs.FileInfo {
	if f, ok := w.(*os.File); ok && !terminal.Is(f) && (f != os.Stderr || !terminal.Live()) {
		if info, err := f.Stat(); err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0 {
			return info
		}
	}
	return nil
}

// lossy drops what it cannot write.
type lossy struct{ w io.Writer }

func (l lossy) Write(b []byte) (int, error) {
	_, _ = l.w.Write(b)
	return len(b), nil
}
