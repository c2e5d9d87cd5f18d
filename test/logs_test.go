package test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A run that misses its SLO quotes a node's log, without its secret.
func TestSlowRunQuotesTheLogs(t *testing.T) {
	t.Parallel()
	for _, overSSH := range []bool{false, true} {
		t.Run(fmt.Sprint("ssh=", overSSH), func(t *testing.T) {
			t.Parallel()
			d := described{newEmptyFleet(t, 3, overSSH), "hashiraft"}
			d.cleanAtEnd("-C", "hashiraft", "clean")
			d.run(0, "leads", "up")
			var log *os.File
			_ = filepath.WalkDir(d.top, func(path string, _ fs.DirEntry, _ error) error {
				if filepath.Base(path) == "node2.log" {
					log, _ = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
				}
				return nil
			})
			if log == nil {
				t.Fatal("node 2 has no log")
			}
			defer log.Close()
			go func() {
				for err := error(nil); err == nil; time.Sleep(100 * time.Millisecond) {
					_, err = fmt.Fprintf(log, "%s [ERROR] the planted disk is on fire password=hunter2\n", time.Now().Format(time.RFC3339Nano))
				}
			}()
			cmd, out := d.command()
			cmd.Path, cmd.Args, cmd.Dir = d.path("bin/raftrig"), strings.Fields("raftrig hashiraft client MODE=open RATE=200 WARMUP=0 MEASURE=1s SLO=p50<1us"), d.dir
			_ = cmd.Run()
			d.printed(out.String(), `^log: node 2 at \d\d:\d\d:[\d.]+, \d+ times: the planted disk is on fire`, cmd.Args)
			if strings.Contains(out.String(), "hunter2") {
				t.Errorf("a secret is quoted:\n%s", out)
			}
		})
	}
}
