package hostlock

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/text/hint"
	"raftrig/internal/text/listing"
)

// Each holder describes itself in a slot of the lock's file. It also locks the slot's bytes, which
// the kernel releases with the lock, so a holder that has ended is never named.
const (
	slots     = 64
	slotBytes = 512
)

// Holder is a process that has the lock.
type Holder struct {
	PID     string    `json:"pid"`
	Command string    `json:"command"`
	Since   time.Time `json:"since"`
	Uses    []string  `json:"uses,omitempty"` // hashes
}

// Self describes this process as a holder from now on. command is as in Request.
func Self(command string) Holder {
	program, running := filepath.Base(os.Args[0]), hint.Running()
	if running != program && program != "raftrig" {
		running = program + " of " + running
	}
	// A private fleet has process IDs of its own, and keeps the host's /proc in run/proc.
	pid, _ := os.Readlink("run/proc/self")
	return Holder{PID: cmp.Or(pid, strconv.Itoa(os.Getpid())), Command: fmt.Sprintf("%.100s", cmp.Or(command, running)), Since: time.Now()}
}

func (h Holder) String() string {
	return fmt.Sprintf("pid %s, %s, since %s", h.PID, h.Command, h.Since.Local().Format(time.DateTime))
}

// Holders are the oldest first. There are none for a moment after the lock has changed hands.
type Holders []Holder

// String returns the oldest holders in parentheses after a space, or "".
func (all Holders) String() string {
	const named = 3
	if len(all) == 0 {
		return ""
	}
	text := listing.JoinFunc(all[:min(len(all), named)], "; ", Holder.String)
	if len(all) > named {
		text += fmt.Sprintf("; and %d more", len(all)-named)
	}
	return " (" + text + ")"
}

// MayUse reports whether a holder has listed something in Request.Uses, or the holders are unknown.
func (all Holders) MayUse(thing string) bool {
	return len(all) == 0 || slices.ContainsFunc(all, func(h Holder) bool { return slices.Contains(h.Uses, hash(thing)) })
}

func hash(thing string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(thing))) }

func slotLock(slot int64) *unix.Flock_t {
	return &unix.Flock_t{Type: unix.F_WRLCK, Start: slot * slotBytes, Len: slotBytes}
}

// register describes this process in a free slot. Without one, it only goes unnamed.
func (l lockFile) register(r Request) {
	self := Self(r.Command)
	for _, thing := range r.Uses {
		self.Uses = append(self.Uses, hash(thing))
	}
	text, _ := json.Marshal(self) // it has only strings and the current time
	padded := bytes.Repeat([]byte(" "), slotBytes)
	copy(padded, text)
	for slot := range int64(slots) {
		if unix.FcntlFlock(l.f.Fd(), unix.F_OFD_SETLK, slotLock(slot)) == nil {
			_, _ = l.f.WriteAt(padded, slot*slotBytes)
			return
		}
	}
}

func (l lockFile) holders() (all Holders) {
	text := make([]byte, slotBytes)
	for slot := range int64(slots) {
		lock := slotLock(slot)
		if unix.FcntlFlock(l.f.Fd(), unix.F_OFD_GETLK, lock) != nil || lock.Type == unix.F_UNLCK {
			continue
		}
		var h Holder
		if n, _ := l.f.ReadAt(text, slot*slotBytes); json.Unmarshal(text[:n], &h) == nil {
			all = append(all, h)
		}
	}
	slices.SortFunc(all, func(a, b Holder) int { return a.Since.Compare(b.Since) })
	return all
}
