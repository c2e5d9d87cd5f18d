package cores

import (
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Threads returns the IDs of a process's threads; none if it has ended.
func Threads(pid int) (ids []int) {
	tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, task := range tasks {
		if id, err := strconv.Atoi(task.Name()); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// Confine moves all threads of this process to the CPUs. Later threads inherit them from their creator.
func Confine(cpus unix.CPUSet) {
	for _, id := range Threads(os.Getpid()) {
		_ = unix.SchedSetaffinity(id, &cpus) // the thread may have ended
	}
}
