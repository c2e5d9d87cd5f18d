package frontbench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/gateway/internal/null"
	"raftrig/gateway/serve"
)

const (
	host = "127.0.0.1"
	self = "/proc/self/exe"
)

// patience bounds a server's start and each of its answers.
const patience = 30 * time.Second

// server is a process under test.
type server struct {
	name    string
	argv    []string
	echo    bool
	addr    netip.AddrPort
	pid     int
	samples [][len(shapes)]sample // by round
}

// ownServers are this program. Go is measured as it runs beside other nodes, and as it
// runs on a host of its own.
func ownServers() []*server {
	node := []string{self, "-id", "1", "-peers", host, "-frontend", "common"}
	return []*server{
		{name: "echo", argv: []string{self, "echo"}, echo: true},
		{name: "Go", argv: slices.Concat(node, []string{"-shared"})},
		{name: "Go, all cores", argv: node},
	}
}

// serveOwn runs one of ownServers if args are those of one.
func serveOwn(args []string, stdout, stderr io.Writer) (status int, ok bool) {
	switch {
	case len(args) > 0 && args[0] == "-id":
		return serve.Main(null.Program(), args, stdout, stderr), true
	case len(args) == 5 && args[0] == "echo":
		fmt.Fprintln(stderr, serveEcho(net.JoinHostPort(args[2], args[4])))
		return 1, true
	}
	return 0, false
}

// start returns when the server accepts connections. Unless it has a port, it gets a free one on host.
func (s *server) start(ctx context.Context) (stop func(), err error) {
	if s.addr.Port() == 0 {
		l, err := net.Listen("tcp", host+":0")
		if err != nil {
			return nil, err
		}
		s.addr = l.Addr().(*net.TCPAddr).AddrPort()
		l.Close()
	}
	var stderr strings.Builder
	cmd := exec.Command(s.argv[0], slices.Concat(s.argv[1:], []string{"--addr", s.addr.Addr().String(), "--port", strconv.Itoa(int(s.addr.Port()))})...)
	cmd.Stderr, cmd.SysProcAttr = &stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s.pid = cmd.Process.Pid
	exited := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exited) }()
	stop = func() { _ = cmd.Process.Kill(); <-exited }
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		c, err := net.Dial("tcp", s.addr.String())
		if err == nil {
			c.Close()
			return stop, nil
		}
		select {
		case <-exited:
			return nil, fmt.Errorf("%v: %s", cmd.ProcessState, strings.TrimSpace(stderr.String()))
		case <-ctx.Done():
			stop()
			return nil, err
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// cpu is the user and system time of all threads of the server.
func (s *server) cpu() (time.Duration, error) {
	const schedClock = 2 // as in clock_getcpuclockid
	var t unix.Timespec
	err := unix.ClockGettime(int32(^s.pid<<3|schedClock), &t)
	return time.Duration(t.Nano()), os.NewSyscallError("clock_gettime", err)
}
