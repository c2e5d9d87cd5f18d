package proc

import (
	"testing"

	"golang.org/x/sys/unix"
)

// threadAtStart is the one on which a function ran that was called on the main thread.
var threadAtStart = func() int {
	thread := make(chan int, 1)
	onDisposableThread(func() { thread <- unix.Gettid() }) // packages are initialized on the main thread
	return <-thread
}()

// A main thread in a node's namespace would put the whole process there for /proc and for destroy.
func TestMainThreadStaysInItsNamespace(t *testing.T) {
	if threadAtStart == unix.Getpid() {
		t.Errorf("the function ran on thread %d, want any but the main thread", threadAtStart)
	}
}
