package disk

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"strconv"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sys/unix"
)

const (
	// maxCompared is the longest range of an msync whose pages are compared with their last contents.
	maxCompared = 2 << 20
	maxHashes   = 1 << 16
)

// mapped remembers the contents of mapped pages, because stores leave no other trace.
type mapped struct {
	// hashes are relative to that of zeros, which is what an unknown page is assumed to hold.
	hashes map[pageID]uint64
	buffer [16 * PageSize]byte
}

type pageID struct {
	file   *file
	offset int64
}

var zerosHash = xxhash.Sum64(make([]byte, PageSize))

func (c *Counter) syncMapping(thread int, address, length uint64) Write {
	path, offset := c.findMapping(thread, address)
	st := &c.status
	if unix.Statx(unix.AT_FDCWD, path, 0, statFields, st) != nil || !regular(st) {
		return Write{Guessed: true}
	}
	own, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return Write{Guessed: true}
	}
	defer unix.Close(own)
	f := c.file(st)
	dataEnd, inherited := f.dataEnd, f.inherited
	if length > maxCompared {
		f.dirty.add(f.dataEnd-1, f.dataEnd) // an append usually begins in the last page
		f.findAppends(own)
		f.inherited = false
	} else {
		c.findChanges(f, own, offset, offset+int64(length))
	}
	w := f.dirty.take()
	w.Guessed, w.Commit = length > maxCompared, !inherited && pages(f.dataEnd) > pages(dataEnd)
	w.Again, f.synced = f.synced, true
	return w
}

// findChanges marks the pages of a range that differ from their last contents.
func (m *mapped) findChanges(f *file, fd int, from, to int64) {
	if m.hashes == nil || len(m.hashes) > maxHashes {
		m.hashes = map[pageID]uint64{}
	}
	for from < to {
		n, _ := unix.Pread(fd, m.buffer[:], from)
		if n <= 0 {
			return
		}
		clear(m.buffer[n:])
		for i := 0; i < n && from < to; i, from = i+PageSize, from+PageSize {
			if id, hash := (pageID{f, from}), xxhash.Sum64(m.buffer[i:i+PageSize])^zerosHash; m.hashes[id] != hash {
				m.hashes[id] = hash
				f.dirty.add(from, from+PageSize)
				if from == f.dataEnd { // a later fsync must not count it again
					f.dataEnd += PageSize
				}
			}
		}
	}
}

// findMapping returns the file and offset that are mapped at an address, or an empty path.
func (m *mapped) findMapping(thread int, address uint64) (path string, offset int64) {
	maps, err := os.Open(fmt.Sprintf("/proc/%d/maps", thread))
	if err != nil {
		return "", 0
	}
	defer maps.Close()
	hex := func(line []byte, separator string) (uint64, []byte) {
		word, rest, _ := bytes.Cut(line, []byte(separator))
		n, _ := strconv.ParseUint(string(word), 16, 64)
		return n, rest
	}
	lines := bufio.NewScanner(maps)
	for lines.Buffer(m.buffer[:], len(m.buffer)); lines.Scan(); {
		from, rest := hex(lines.Bytes(), "-")
		to, rest := hex(rest, " ")
		if name := bytes.IndexByte(rest, '/'); from <= address && address < to && name > 0 {
			start, _ := hex(rest[len("rw-s "):], " ")
			return fmt.Sprintf("/proc/%d/root%s", thread, rest[name:]), int64(start + address - from)
		}
	}
	return "", 0
}
