package proc

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"syscall"
	"testing"
)

func TestReadStat(t *testing.T) {
	t.Parallel()
	// The name of a program may imitate the fields that follow it.
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "a) T (b")
	if err := os.Symlink(sleep, program); err != nil {
		t.Fatal(err)
	}
	cmd := &exec.Cmd{Path: program, Args: []string{"sleep", "60"}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid := cmd.Process.Pid
	if s, err := ReadStat(pid); err != nil || s.Stopped() || s.Session != pid || s.Starttime == 0 {
		t.Errorf("a running process: %+v, %v", s, err)
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if _, err := ReadStat(pid); !errors.Is(err, ErrGone) {
		t.Errorf("no process: %v", err)
	}
}

func FuzzPIDFile(f *testing.F) {
	f.Add([]byte(`{"pid":123,"start_ticks":9,"boot_id":"b","argv":["x"]}`))
	f.Add([]byte(`{"pid":-1}`))
	f.Add([]byte(`123`))
	f.Fuzz(func(t *testing.T, b []byte) {
		pf, err := parsePIDFile(b)
		if err != nil {
			return
		}
		if pf.PID <= 1 || len(pf.Argv) == 0 {
			t.Fatalf("accepted %+v", pf)
		}
		path := filepath.Join(t.TempDir(), "pid")
		if err := pf.Write(path); err != nil {
			t.Fatal(err)
		}
		again, err := ReadPIDFile(path)
		if err != nil || !reflect.DeepEqual(pf, again) {
			t.Fatalf("%+v became %+v, %v", pf, again, err)
		}
	})
}
