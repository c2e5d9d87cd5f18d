package emulator

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// probeDSCP is a code point of the pool for local use.
const probeDSCP = 0b000011

// MarkProbe is the Control function of a socket that measures an idle network. Its packets get a
// link's mean delay. One draw of the jitter lasts for several round trips, so a short measurement
// would otherwise see only two or three.
func MarkProbe(_, _ string, c syscall.RawConn) (err error) {
	controlErr := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_TOS, probeDSCP<<2) })
	return cmp.Or(controlErr, err)
}

func isProbe(frame []byte) bool {
	return len(frame) > headerBytes+1 && frame[headerBytes+1]>>2 == probeDSCP
}
