// Package interrupt handles Ctrl-C for commands that must clean up before they exit.
package interrupt

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

var (
	watching bool
	signals  = make(chan os.Signal, 2)
	// received keeps the first signal, which may not have canceled the context yet.
	received = make(chan os.Signal, 1)
)

func notify() {
	for _, c := range []chan os.Signal{signals, received} {
		signal.Notify(c, os.Interrupt, syscall.SIGTERM)
		if !signal.Ignored(syscall.SIGHUP) {
			signal.Notify(c, syscall.SIGHUP)
		}
	}
}

// Watch returns a context that the first SIGINT, SIGTERM or SIGHUP cancels, and a channel
// that the second closes. SIGHUP stays ignored under nohup. Call it once per process.
func Watch() (ctx context.Context, again <-chan struct{}) {
	watching = true
	notify()
	ctx, cancel := context.WithCancel(context.Background())
	second := make(chan struct{})
	go func() {
		<-signals
		cancel()
		<-signals
		close(second)
	}()
	return ctx, second
}

// HandOver calls exec, which replaces this process. A signal that Watch has caught would be lost with
// the process, so HandOver then returns context.Canceled instead. Any later signal ends the process.
func HandOver(exec func() error) error {
	if !watching {
		return exec()
	}
	signal.Stop(signals)
	signal.Stop(received) // it returns when pending signals have been delivered
	defer notify()
	if len(received) > 0 {
		return context.Canceled
	}
	return exec()
}
