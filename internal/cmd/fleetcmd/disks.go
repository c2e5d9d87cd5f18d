package fleetcmd

import (
	"net"
	"os"
	"os/exec"
	"syscall"

	"raftrig/internal/emulation/outage"
	"raftrig/power"
)

// withDisks starts the server of a private fleet's disks, which ends with the fleet's
// namespaces. args are the root, and the command that this process then becomes.
func withDisks(args []string) error {
	if len(args) < 2 || os.Getppid() != 1 {
		return usagef("with-disks: only fleet alone runs this command")
	}
	l, err := outage.Disks(args[0]).Listen()
	if err != nil {
		return err
	}
	socket, err := l.File()
	if err != nil {
		return err
	}
	server := exec.Command(os.Args[0], "serve-disks")
	server.Stdin, server.Stderr = socket, os.Stderr
	server.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // nodes need their disks after Ctrl-C
	if err := server.Start(); err != nil {
		return err
	}
	path, err := exec.LookPath(args[1])
	if err != nil {
		return err
	}
	return syscall.Exec(path, args[1:], os.Environ())
}

func serveDisks() error {
	l, err := net.FileListener(os.Stdin)
	if err != nil {
		return usagef("serve-disks: only fleet alone runs this command")
	}
	return power.Serve(l)
}
