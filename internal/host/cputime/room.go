package cputime

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Room is the memory and disk space that a host has left for a product's nodes.
type Room struct {
	Boot string `json:"boot"`
	// MemoryBytes is available within the cgroup's limit; 0 if it is unknown.
	MemoryBytes int64            `json:"memory_bytes"`
	Nodes       map[int]NodeRoom `json:"nodes,omitempty"`
}

// NodeRoom is what one node uses, and the file system of its log if it has one.
type NodeRoom struct {
	ResidentBytes int64  `json:"resident_bytes"`
	Dir           string `json:"dir,omitempty"`
	Device        uint64 `json:"device,omitempty"`
	UsedBytes     int64  `json:"used_bytes,omitempty"`
	FreeBytes     int64  `json:"free_bytes,omitempty"`
	// Tmpfs means that the files take memory too.
	Tmpfs bool `json:"tmpfs,omitempty"`
}

// ReadRoom measures this host, for the nodes that Read finds.
func ReadRoom(product string) Room {
	r := Room{Boot: Boot(), MemoryBytes: availableMemory("/proc/meminfo", cgroupRoot), Nodes: map[int]NodeRoom{}}
	places := logs(product)
	for id, s := range Read(product).Servers {
		n := NodeRoom{ResidentBytes: s.MemoryBytes}
		dir := places[id].dir
		if dir == "" {
			dir = sharedMemoryDir(s.Leads)
		}
		var fsys unix.Statfs_t
		var at unix.Stat_t
		if unix.Statfs(dir, &fsys) == nil && unix.Stat(dir, &at) == nil {
			n.Dir, n.Device, n.UsedBytes = dir, at.Dev, usedBytes(dir)
			n.FreeBytes, n.Tmpfs = int64(fsys.Bavail)*fsys.Bsize, fsys.Type == unix.TMPFS_MAGIC
		}
		r.Nodes[id] = n
	}
	return r
}

// sharedMemoryDir returns the folder in /dev/shm that a process's command line names.
func sharedMemoryDir(pid int) string {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	for arg := range strings.SplitSeq(string(text), "\x00") {
		if strings.HasPrefix(arg, "/dev/shm/") {
			return arg
		}
	}
	return ""
}

func usedBytes(dir string) (sum int64) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var at unix.Stat_t
		if unix.Lstat(path, &at) == nil {
			sum += at.Blocks * 512
		}
		return nil
	})
	return sum
}

// availableMemory is MemAvailable, or less in a container with a cgroup v2 limit.
func availableMemory(meminfo, cgroup string) int64 {
	available := fields(meminfo).number("MemAvailable") << 10
	text, _ := os.ReadFile(filepath.Join(cgroup, "memory.max"))
	limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return available
	}
	stat, _ := os.ReadFile(filepath.Join(cgroup, "memory.stat"))
	for line := range strings.Lines(string(stat)) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); name == "anon" || name == "shmem" { // not reclaimable
			used, _ := strconv.ParseInt(value, 10, 64)
			limit -= used
		}
	}
	return min(available, max(1, limit))
}
