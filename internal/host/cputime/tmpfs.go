package cputime

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
)

// unmappedBytes is what a node's files in memory add to the resident size of its processes. That size
// already has the pages that they map, once for each mapping.
func unmappedBytes(pidFile string, pids []int) (sum int64) {
	dirs := memoryDirs(pidFile, pids)
	for _, dir := range dirs {
		sum += usedBytes(dir)
	}
	if sum == 0 {
		return 0
	}
	for _, pid := range pids {
		// Reading smaps walks the page tables of the whole heap.
		if dir := "/proc/" + strconv.Itoa(pid); fields(dir+"/status").number("RssShmem") > 0 {
			sum -= mappedBytes(string(fields(dir+"/smaps")), dirs)
		}
	}
	return sum
}

// memoryDirs returns the folders on a tmpfs in which a node keeps what it does not write to a disk: its
// {memory}, those in /dev/shm that its command line names, and those of raftrig's that it has made itself.
// Its own folder and its data folder stand for a disk, also where a tmpfs emulates one.
func memoryDirs(pidFile string, pids []int) (dirs []string) {
	home, _ := filepath.Abs(strings.TrimSuffix(pidFile, ".pid"))
	root, _ := os.Getwd()
	started, _ := proc.ReadPIDFile(pidFile)
	own, disks := inventory.MemoryDir(home), []string{root}
	if started.Data != "" && !within(started.Data, []string{own}) {
		disks = append(disks, filepath.Clean(started.Data))
	}
	found := []string{own}
	for _, arg := range started.Argv {
		if _, rest, ok := strings.Cut(arg, "/dev/shm/"); ok && rest != "" {
			found = append(found, filepath.Join("/dev/shm", rest))
		}
	}
	for _, pid := range pids {
		found = append(found, lockedDirs(pid)...)
	}
	slices.Sort(found) // a folder precedes its subfolders
	for _, dir := range found {
		var fs unix.Statfs_t
		if !within(dir, dirs) && !within(dir, disks) && unix.Statfs(dir, &fs) == nil && fs.Type == unix.TMPFS_MAGIC {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// lockedDirs returns the folders named raftrig-* whose lock file a process has open.
func lockedDirs(pid int) (dirs []string) {
	fds := "/proc/" + strconv.Itoa(pid) + "/fd/"
	names, _ := proc.ReadDirNames(fds)
	for _, name := range names {
		file, _ := os.Readlink(fds + name)
		if dir, ok := strings.CutSuffix(file, "/lock"); ok && strings.HasPrefix(filepath.Base(dir), "raftrig-") {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// mappedBytes sums the resident sizes in smaps of the files in the folders. A deleted file is in none.
func mappedBytes(smaps string, dirs []string) (sum int64) {
	counts := false
	for line := range strings.Lines(smaps) {
		switch name, _, _ := strings.Cut(line, " "); {
		case !strings.HasSuffix(name, ":"): // a mapping's first line ends with its file
			_, file, _ := strings.Cut(strings.TrimSpace(line), " /")
			counts = within("/"+file, dirs) && !strings.HasSuffix(file, " (deleted)")
		case counts && name == "Rss:":
			sum += fieldText(line).number("Rss") << 10
		}
	}
	return sum
}

func within(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") })
}
