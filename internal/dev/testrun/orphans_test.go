package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// leaveNodes starts what a cluster test leaves behind: a node in a session of its own, one that
// ignores SIGTERM, and one that a fault has paused. Each prints a line, and keeps the output open.
const leaveNodes = `setsid sh -c 'echo started; exec sleep 600' &
setsid sh -c 'trap "" TERM; echo started; exec sleep 600' &
setsid sh -c 'echo started; kill -STOP $$; exec sleep 600' &
until [ -e "$0/end" ]; do sleep 0.05; done`

const suiteFolder = "TESTRUN_SUITE_FOLDER"

func TestNothingOutlivesASuite(t *testing.T) {
	if dir := os.Getenv(suiteFolder); dir != "" { // this process is the suite
		job := (&runner{}).supervised(t.Context(), "sh", "-c", leaveNodes, dir)
		job.Stdout = os.Stdout
		if err := job.Run(); err != nil {
			t.Fatal(err)
		}
		return
	}
	for name, end := range map[string]func(suite *os.Process, dir string) error{
		"finished":    func(_ *os.Process, dir string) error { return os.WriteFile(dir+"/end", nil, 0o644) },
		"interrupted": func(suite *os.Process, _ string) error { return suite.Signal(syscall.SIGTERM) },
		"killed":      func(suite *os.Process, _ string) error { return suite.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			suite := exec.Command(os.Args[0], "-test.run=^TestNothingOutlivesASuite$")
			suite.Env = append(os.Environ(), fmt.Sprint(suiteFolder, "=", dir))
			pipe, err := suite.StdoutPipe()
			if err == nil {
				err = suite.Start()
			}
			if err != nil {
				t.Fatal(err)
			}
			defer suite.Wait()
			lines := bufio.NewReader(pipe)
			for range 3 {
				if line, err := lines.ReadString('\n'); line != "started\n" {
					t.Fatalf("the job printed %q: %v", line, err)
				}
			}
			if err := end(suite.Process, dir); err != nil {
				t.Fatal(err)
			}
			if err := pipe.(*os.File).SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			if rest, err := io.ReadAll(lines); err != nil {
				t.Errorf("a process still has the suite's output open: %v, after %q", err, rest)
			}
		})
	}
}
