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
	name    [64]byte
	info    [32]byte
	status  unix.Statx_t
	vectors [1024]struct{ base, length uint64 }
}

const statFields = unix.STATX_TYPE | unix.STATX_INO | unix.STATX_SIZE | unix.STATX_MTIME | unix.STATX_BTIME

func (p *proc) path(thread int, folder string, fd int) *byte {
	name := strconv.AppendInt(append(p.name[:0], "/proc/"...), int64(thread), 10)
	name = strconv.AppendInt(append(name, folder...), int64(fd), 10)
	return &append(name, 0)[0]
}

// stat returns a result that is valid until its next call.
func (p *proc) stat(thread, fd int) (*unix.Statx_t, bool) {
	_, _, errno := unix.Syscall6(unix.SYS_STATX, 0, uintptr(unsafe.Pointer(p.path(thread, "/fd/", fd))), 0, statFields, uintptr(unsafe.Pointer(&p.status)), 0)
	return &p.status, errno == 0
}

func (p *proc) open(thread int, folder string, fd int) (int, bool) {
	own, _, errno := unix.Syscall(unix.SYS_OPENAT, 0, uintptr(unsafe.Pointer(p.path(thread, folder, fd))), unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK)
	return int(own), errno == 0
}

// position returns 0 if it is unknown.
func (p *proc) position(thread, fd int) (position int64) {
	info, ok := p.open(thread, "/fdinfo/", fd)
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
