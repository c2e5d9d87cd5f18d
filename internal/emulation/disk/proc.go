package disk

import (
	"bytes"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// proc inspects the descriptors of other threads. It reuses its buffers, because a garbage
// collection would interrupt the emulator's packet thread.
type proc struct {
	// folders are open, because finding one in /proc costs more than reading an entry of it.
	folders map[folder]int
	name    [64]byte
	info    [32]byte
	status  unix.Statx_t
	vectors [1024]struct{ base, length uint64 }
}

// folder is /proc/THREAD/NAME.
type folder struct {
	thread int
	name   string
}

const (
	statFields = unix.STATX_TYPE | unix.STATX_INO | unix.STATX_SIZE | unix.STATX_MTIME | unix.STATX_BTIME
	// maxFolders keeps the folders of seven nodes below the usual limit of 1,024 descriptors.
	maxFolders = 64
)

// lookUp calls use with an open folder and the name of a descriptor's entry, and returns its result.
func (p *proc) lookUp(f folder, fd int, use func(dir uintptr, entry *byte) bool) bool {
	dir, known := p.folders[f]
	if !known {
		if len(p.folders) == maxFolders {
			p.closeFolders()
		}
		name := strconv.AppendInt(append(p.name[:0], "/proc/"...), int64(f.thread), 10)
		name = append(append(name, f.name...), 0)
		opened, _, errno := unix.Syscall(unix.SYS_OPENAT, 0, uintptr(unsafe.Pointer(&name[0])), unix.O_PATH|unix.O_CLOEXEC)
		if errno != 0 {
			return false
		}
		dir = int(opened)
		p.folders[f] = dir
	}
	ok := use(uintptr(dir), &append(strconv.AppendInt(p.name[:0], int64(fd), 10), 0)[0])
	if !ok && known { // the folder may be that of an earlier thread with this number
		unix.Close(dir)
		delete(p.folders, f)
		return p.lookUp(f, fd, use)
	}
	return ok
}

func (p *proc) closeFolders() {
	for _, dir := range p.folders {
		unix.Close(dir)
	}
	clear(p.folders)
}

// stat returns a result that is valid until its next call.
func (p *proc) stat(thread, fd int) (*unix.Statx_t, bool) {
	return &p.status, p.lookUp(folder{thread, "/fd"}, fd, p.statAt)
}

func (p *proc) statAt(dir uintptr, entry *byte) bool {
	_, _, errno := unix.Syscall6(unix.SYS_STATX, dir, uintptr(unsafe.Pointer(entry)), unix.AT_EMPTY_PATH, statFields, uintptr(unsafe.Pointer(&p.status)), 0)
	return errno == 0
}

// statOwn is stat for a descriptor of this process.
func (p *proc) statOwn(fd int) (*unix.Statx_t, bool) {
	p.name[0] = 0
	return &p.status, p.statAt(uintptr(fd), &p.name[0])
}

func (p *proc) open(thread int, name string, fd int) (own int, ok bool) {
	ok = p.lookUp(folder{thread, name}, fd, func(dir uintptr, entry *byte) bool {
		opened, _, errno := unix.Syscall(unix.SYS_OPENAT, dir, uintptr(unsafe.Pointer(entry)), unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK|unix.O_NOCTTY)
		own = int(opened)
		return errno == 0
	})
	return own, ok
}

// position returns 0 if it is unknown.
func (p *proc) position(thread, fd int) (position int64) {
	info, ok := p.open(thread, "/fdinfo", fd)
	if !ok {
		return 0
	}
	defer unix.Close(info)
	n, _ := unix.Read(info, p.info[:])
	line, _, _ := bytes.Cut(p.info[:max(0, n)], []byte("\n"))
	position, _ = strconv.ParseInt(string(bytes.TrimPrefix(line, []byte("pos:\t"))), 10, 64)
	return position
}

// vectorLength adds up an array of struct iovec. It returns 0 if that cannot be read.
func (p *proc) vectorLength(thread int, address, count uint64) (length uint64) {
	vectors := p.vectors[:min(count, uint64(len(p.vectors)))]
	size := len(vectors) * int(unsafe.Sizeof(p.vectors[0]))
	local := []unix.Iovec{{Base: (*byte)(unsafe.Pointer(&p.vectors))}}
	local[0].SetLen(size)
	if n, _ := unix.ProcessVMReadv(thread, local, []unix.RemoteIovec{{Base: uintptr(address), Len: size}}, 0); n != size {
		return 0
	}
	for _, v := range vectors {
		length += v.length
	}
	return length
}
