package interrupt

import (
	"context"
	"errors"
	"runtime"
	"syscall"
	"testing"
)

func TestCaughtSignalPreventsTheHandOver(t *testing.T) {
	ctx, _ := Watch()
	failed := errors.New("exec failed")
	if err := HandOver(func() error { return failed }); err != failed {
		t.Fatal(err)
	}
	runtime.LockOSThread() // the handler has then run when the call returns
	defer runtime.UnlockOSThread()
	if err := syscall.Tgkill(syscall.Getpid(), syscall.Gettid(), syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := HandOver(func() error { return failed }); err != context.Canceled {
		t.Error(err)
	}
	<-ctx.Done()
}
