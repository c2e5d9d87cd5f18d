// Package interrupt handles Ctrl-C for commands that must clean up before they exit.
package interrupt

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Watch returns a context that the first SIGINT, SIGTERM or SIGHUP cancels, and a channel
// that the second closes. SIGHUP stays ignored under nohup. Call it once per process.
func Watch() (ctx context.Context, again <-chan struct{}) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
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
