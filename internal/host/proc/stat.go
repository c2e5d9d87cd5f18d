package proc

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// Stat is a part of /proc/PID/stat.
type Stat struct {
	State         string
	Session       int
	Starttime     uint64 // in ticks since boot
	CPUSeconds    float64
	ResidentBytes int64
}

// Stopped reports whether a signal or a tracer has stopped the process.
func (s Stat) Stopped() bool { return s.State == "T" || s.State == "t" }

// ReadStat returns ErrGone if there is no such process.
func ReadStat(pid int) (Stat, error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return Stat{}, ErrGone
	}
	if err != nil {
		return Stat{}, err
	}
	// The fields' numbers in proc_pid_stat(5). The name, which precedes the state, may have any character.
	const state, session, userTime, systemTime, start, residentPages = 3, 6, 14, 15, 22, 24
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) <= residentPages-state {
		return Stat{}, fmt.Errorf("/proc/%d/stat has too few fields: %q", pid, text)
	}
	number := func(field int) int64 {
		n, invalid := strconv.ParseInt(fields[field-state], 10, 64)
		err = errors.Join(err, invalid)
		return n
	}
	s := Stat{
		State:         fields[0],
		Session:       int(number(session)),
		Starttime:     uint64(number(start)),
		CPUSeconds:    float64(number(userTime)+number(systemTime)) / UserHZ,
		ResidentBytes: number(residentPages) * int64(os.Getpagesize()),
	}
	return s, err
}
