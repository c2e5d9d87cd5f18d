package cputime

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

func TestFilesInMemoryCountOnce(t *testing.T) {
	const mib = 1 << 20
	capability.Require(t, capability.SharedMemory(32))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	top, err := os.MkdirTemp("/dev/shm", "cputime-")
	must(err)
	root, named, disk, made := top+"/root", top+"/named", top+"/disk", top+"/raftrig-made"
	home := root + "/run/p/node1"
	own := inventory.MemoryDir(home)
	t.Cleanup(func() { must(errors.Join(os.RemoveAll(top), os.RemoveAll(own))) })
	for dir, size := range map[string]int{own: mib, named: 2 * mib, made: 4 * mib, disk: 8 * mib, home: 8 * mib} {
		must(errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "lock"), make([]byte, size), 0o644)))
	}
	t.Chdir(root)
	lock, err := os.Open(made + "/lock")
	must(err)
	defer lock.Close()
	started := proc.PIDFile{PID: os.Getpid(), StartTicks: 1, Boot: Boot(), Argv: []string{"server", "--dir=" + named, named + "/lock", disk, home, "/dev/shm/"}, Data: disk}
	must(started.Write(home + ".pid"))

	pids := []int{os.Getpid()}
	if got := unmappedBytes("run/p/node1.pid", pids); got != 7*mib {
		t.Errorf("%d bytes in files", got)
	}
	for mappings := int64(1); mappings <= 2; mappings++ { // the resident size has each of them
		pages, err := unix.Mmap(int(lock.Fd()), 0, 4*mib, unix.PROT_READ, unix.MAP_SHARED|unix.MAP_POPULATE)
		must(err)
		defer unix.Munmap(pages)
		if got := unmappedBytes("run/p/node1.pid", pids); got != (7-4*mappings)*mib {
			t.Errorf("%d bytes beside %d mappings", got, mappings)
		}
	}
}

func TestCostsIncludeFilesInMemory(t *testing.T) {
	reading := func(files int64) map[int]Counters {
		return map[int]Counters{1: {Servers: map[int]Server{1: {MemoryBytes: 100, TmpfsBytes: files}}}}
	}
	nodes := []record.Node{{ID: 1}}
	if Costs(nodes, reading(20), reading(50)); nodes[0].Cost.MemoryBytes != 150 || nodes[0].Cost.GrownBytes != 30 {
		t.Errorf("%+v", nodes[0].Cost)
	}
}
