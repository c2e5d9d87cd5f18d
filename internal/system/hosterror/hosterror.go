// Package hosterror recognizes the failures of a host, such as a full disk. A command that meets
// one exits with status 1, even if it was checking its options: status 2 blames the command line.
package hosterror

import (
	"slices"
	"strings"
	"syscall"
)

var causes = []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG, syscall.EROFS, syscall.EACCES, syscall.EPERM,
	syscall.EIO, syscall.ESTALE, syscall.ENOMEM, syscall.EAGAIN, syscall.EMFILE, syscall.ENFILE}

// Is reports whether the host caused err. It reads the message, because many errors have come
// through another process.
func Is(err error) bool {
	return err != nil && slices.ContainsFunc(causes, func(cause syscall.Errno) bool {
		return strings.Contains(strings.ToLower(err.Error()), ": "+cause.Error())
	})
}
