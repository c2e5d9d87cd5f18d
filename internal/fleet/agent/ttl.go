package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/files"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/wait"
)

// A host that make deploy has made ends itself when nobody wants it any more: by
// deploy/ttl.sh, which finds here what it has to know of fleet. Other hosts do not have
// the folder.
const (
	stateEnv = "RAFTRIG_STATE"
	stateDir = "/var/lib/raftrig"
	// TtlProgram is the script there.
	TtlProgram = "raftrig-ttl"
	// HomeFile has the sums of the records that were brought home, a line each; below the root.
	HomeFile = "run/home"
	// writtenFile has those of the files that runs wrote outside results/, where ttl.sh does not look.
	writtenFile = "run/written"
)

// UseEvery is how often it is written down that a host is used: six times in the hour after
// which an unused one may end, or in what stands in its place for a test.
var UseEvery = sync.OnceValue(func() time.Duration {
	unused, err := strconv.Atoi(os.Getenv("RAFTRIG_UNUSED"))
	if err != nil || unused < 1 {
		unused = 3600
	}
	return time.Duration(unused) * time.Second / 6
})

// ttlDir returns the folder of ttl.sh, and whether this host has one.
func ttlDir() (string, bool) {
	dir := cmp.Or(os.Getenv(stateEnv), stateDir)
	info, err := os.Stat(dir)
	return dir, err == nil && info.IsDir()
}

// used writes down that this host is used now, and where raftrig's folder is.
func used(root string) {
	dir, hasTTL := ttlDir()
	if !hasTTL {
		return
	}
	boot, err := proc.BootID()
	var up unix.Timespec
	if err = errors.Join(err, unix.ClockGettime(unix.CLOCK_BOOTTIME, &up)); err == nil {
		err = files.Replace(filepath.Join(dir, "used"), 0o644, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, max(1, up.Sec), boot, root)
			return err
		})
	}
	if err = errors.Join(err, register(dir, root)); err != nil { // a full disk ends no call
		fmt.Fprintf(os.Stderr, "fleet: this host may terminate while in use: %v\n", err)
	}
}

// register adds root to the folders in which ttl.sh looks for records. Each has its own file, because agents run concurrently.
func register(dir, root string) error {
	file := filepath.Join(dir, fmt.Sprintf("root.%x", sha256.Sum256([]byte(root))))
	if text, _ := os.ReadFile(file); string(text) == root+"\n" {
		return nil
	}
	return files.Replace(file, 0o644, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, root)
		return err
	})
}

// Every runs f after a first wait, and then each useEvery, until the end.
func Every(ctx context.Context, first time.Duration, f func(context.Context)) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for pause := first; wait.Sleep(ctx, pause); pause = UseEvery() {
			f(ctx)
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// markHome keeps the sums of files that were brought home.
func markHome(root string, sums []string) error {
	return appendSums(filepath.Join(root, HomeFile), sums)
}

// guardRecords keeps a host with a TTL from terminating before the files that a run will write below paths
// are fetched. Until list has named those outside results/, a marker tells ttl.sh that they are unknown.
// It is created first, so that neither a full disk nor the agent's death can hide them.
func guardRecords(root string, paths []string) (list func(since time.Time) error, err error) {
	nothing := func(time.Time) error { return nil }
	dir, hasTTL := ttlDir()
	if !hasTTL || len(paths) == 0 {
		return nothing, nil
	}
	if err := register(dir, root); err != nil {
		return nil, err
	}
	paths = slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return strings.HasPrefix(filepath.Clean(p)+"/", "results/") })
	if len(paths) == 0 {
		return nothing, nil
	}
	marker, err := os.CreateTemp(dir, "unlisted.")
	if err != nil {
		return nil, err
	}
	marker.Close()
	return func(since time.Time) error {
		if err := markWritten(root, paths, since); err != nil {
			return err
		}
		return os.Remove(marker.Name())
	}, nil
}

// markWritten keeps the sums of the files that a run has written since its start, which is zero if it never began.
func markWritten(root string, paths []string, since time.Time) error {
	if since.IsZero() {
		return nil
	}
	written, err := files.List(root, paths, since)
	var sums []string
	for _, f := range written {
		sums = append(sums, f.Sum)
	}
	if sums == nil {
		return err
	}
	return appendSums(filepath.Join(root, writtenFile), sums)
}

func appendSums(file string, sums []string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strings.Join(sums, "\n") + "\n")
	return errors.Join(err, f.Close())
}
