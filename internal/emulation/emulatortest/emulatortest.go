// Package emulatortest runs an emulator of disks for a test.
package emulatortest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/emulation/emulator"
	"raftrig/internal/system/capability"
)

const dirEnv = "RAFTRIG_TEST_EMULATOR"

// The emulator sets its process's priority and never returns, so it gets a copy of the test binary.
func init() {
	if dir := os.Getenv(dirEnv); dir != "" {
		go serve(dir) // the goroutine of init cannot leave its thread
		select {}
	}
}

func serve(dir string) {
	runtime.LockOSThread()
	c, err := conditions.Parse(os.Getenv, 3)
	if err == nil {
		err = emulator.Serve(emulator.Config{Conditions: *c, Dir: dir}, os.Stdout)
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// Start serves conditions such as DISK=gp3 in dir, until the test ends.
func Start(t testing.TB, dir string, options ...string) {
	t.Helper()
	capability.Require(t, capability.Network)
	runtime.LockOSThread() // the end of this thread kills the emulator
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.Stderr = append(options, dirEnv+"="+dir), os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal("the emulator did not start: ", err)
	}
}

// AsNode calls f on a thread whose syncs, and those of its children, are a node's.
func AsNode(dir string, node int, f func() error) <-chan error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		err := emulator.Attach(dir, node)
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return done
}
