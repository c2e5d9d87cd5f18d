package disk

import (
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxFiles bounds each generation of remembered files.
	maxFiles = 4096
	// maxWrite is the most that Linux writes in one call.
	maxWrite = 1 << 31
)

// Call is a system call that a thread is about to make.
type Call struct {
	Thread, Number int
	Args           [6]uint64
}

// PositionalWrites are the calls that leave no trace if they overwrite, and so must be shown to
// a Counter. Plain writes move the file position, and sockets use them too.
var PositionalWrites = []uint32{unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2}

// Counter finds the pages that each sync of a node writes, which a tmpfs does not track. Its
// methods may wait for the node's file locks, and are not safe for concurrent use.
type Counter struct {
	// Blind means that it is not shown the positional writes. It then cannot tell a seek from a write,
	// and trusts only a position that keeps advancing.
	Blind bool

	began time.Time
	// files become older when there are too many, and are forgotten unless they are used again.
	files, older map[fileID]*file
	proc
	mapped
}

// fileID includes the time of creation, because file systems reuse inode numbers.
type fileID struct {
	major, minor uint32
	inode        uint64
	born         unix.StatxTimestamp
}

// file is the state at the last sync, and the positional writes since.
type file struct {
	size, dataEnd, position int64
	modified                unix.StatxTimestamp
	// committed is the clock tick of the modification time that the journal has.
	committed int64
	// positionalEnd is the end of the farthest positional write.
	positionalEnd int64
	// inherited means that it predates the Counter, and has not been synced since.
	inherited bool
	// synced means that the Counter has seen a sync of it.
	synced bool
	// plain means that plain writes have moved its position.
	plain bool
	dirty extents
}

// NewCounter returns a Counter for which the files created before a time are already on disk.
func NewCounter(began time.Time) *Counter {
	return &Counter{began: began, files: map[fileID]*file{}, proc: proc{folders: map[folder]int{}}}
}

// Count notes a positional write, or returns what a sync writes.
func (c *Counter) Count(call Call) (w Write, isSync bool) {
	fd := int(int32(call.Args[0]))
	switch call.Number {
	case unix.SYS_PWRITE64:
		c.write(call.Thread, fd, int64(call.Args[3]), call.Args[2])
		return w, false
	case unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		c.write(call.Thread, fd, int64(call.Args[3]), c.vectorLength(call.Thread, call.Args[1], call.Args[2]))
		return w, false
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return c.sync(call.Thread, fd, call.Number == unix.SYS_FSYNC), true
	case unix.SYS_MSYNC:
		return c.syncMapping(call.Thread, call.Args[0], call.Args[1]), true
	}
	return Write{Guessed: true, Commit: true}, true
}

func (c *Counter) file(st *unix.Statx_t) *file {
	id := fileID{st.Dev_major, st.Dev_minor, st.Ino, st.Btime}
	f := c.files[id]
	if f == nil {
		if f = c.older[id]; f == nil {
			f = &file{inherited: st.Btime.Sec > 0 && st.Btime.Sec < c.began.Unix()-1}
		}
		if len(c.files) == maxFiles {
			c.older, c.files = c.files, map[fileID]*file{}
		}
		c.files[id] = f
	}
	return f
}

func regular(st *unix.Statx_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFREG }

func (c *Counter) write(thread, fd int, offset int64, length uint64) {
	if st, ok := c.stat(thread, fd); ok && regular(st) && offset >= 0 {
		f, end := c.file(st), offset+int64(min(length, maxWrite))
		f.dirty.add(offset, end)
		f.positionalEnd = max(f.positionalEnd, end)
	}
}

// sync with times is fsync, which unlike fdatasync also stores the modification time.
func (c *Counter) sync(thread, fd int, times bool) Write {
	// Seeking in a duplicate of the descriptor would move the node's position.
	own, ok := c.open(thread, "/fd", fd)
	if !ok {
		return Write{Guessed: true}
	}
	defer unix.Close(own)
	st, ok := c.statOwn(own)
	if !ok || !regular(st) {
		return Write{Guessed: !ok, Commit: ok} // a directory is synced for its new entries
	}
	f, size := c.file(st), int64(st.Size)
	rewritten := size == f.size && st.Mtime != f.modified
	if size < f.size {
		f.dataEnd, f.position = min(f.dataEnd, size), min(f.position, size)
	}
	dataEnd := f.dataEnd
	f.findAppends(own)
	rewound := f.moveTo(min(c.position(thread, fd), size), c.Blind)
	w := f.dirty.take()
	if w.Bytes == 0 && size > 0 && (rewritten || rewound || size < f.size) {
		w = Write{Bytes: PageSize, IOs: 1, Guessed: rewritten}
	}
	w.Guessed = (w.Guessed || rewound) && size > PageSize
	// Otherwise, filling a hole would count the data behind it again.
	f.dataEnd, f.positionalEnd = max(f.dataEnd, pages(min(f.positionalEnd, size))*PageSize), 0
	// A new size or a newly written block is metadata that even fdatasync needs to find the data.
	grown := !f.inherited && (size != f.size || pages(f.dataEnd) > pages(dataEnd))
	tick := (st.Mtime.Sec*1e9 + int64(st.Mtime.Nsec)) / clockTick
	w.Commit = grown || times && tick != f.committed
	if w.Commit {
		f.committed = tick
	}
	w.Again, f.synced = f.synced, true
	f.size, f.modified, f.inherited = size, st.Mtime, false
	return w
}

func pages(bytes int64) int64 { return (bytes + PageSize - 1) / PageSize }

// findAppends marks what lies between the last end of the data and the next hole. Space from
// fallocate and ftruncate is a hole until it is written, by any means.
func (f *file) findAppends(fd int) {
	if hole, err := unix.Seek(fd, f.dataEnd, unix.SEEK_HOLE); err == nil {
		if !f.inherited {
			f.dirty.add(f.dataEnd, hole)
		}
		f.dataEnd = hole
	}
}

// moveTo marks what the position has passed, which finds writes to zeroed and recycled files.
// If it has moved back, the writes are assumed to have begun at the start.
func (f *file) moveTo(position int64, blind bool) (rewound bool) {
	if position == 0 { // the descriptor was not used for plain writes
		return false
	}
	from := f.position
	if rewound = position < from; rewound {
		from = 0
	}
	f.position = position
	// A file that only ever had positional writes was read up to there, or asked for its size.
	if f.positionalEnd > 0 && !f.plain || position == from {
		return false
	}
	if !f.inherited && (!blind || f.plain && !rewound) {
		f.dirty.add(from, position)
	}
	f.plain = true
	return rewound
}
