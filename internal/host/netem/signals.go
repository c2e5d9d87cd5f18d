package netem

import (
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"
)

// A terminal sends Ctrl-C to the whole process group, but kill sends it to one process, and the receiver
// cannot tell which. A second interrupt has its own meaning, so none may be duplicated. The process
// outside the namespaces therefore only reports its interrupts, and their first process passes on those
// that it has not received itself.
const (
	interruptReport = unix.SIGUSR1
	// groupDelay is how long a signal to the group may arrive after its report.
	groupDelay = 100 * time.Millisecond
)

// catch returns the signals that end a command, and any further ones, from now on.
func catch(further ...os.Signal) <-chan os.Signal {
	got := make(chan os.Signal, 8)
	signal.Notify(got, append(further, unix.SIGINT, unix.SIGTERM, unix.SIGHUP)...)
	return got
}

// report passes signals to the first process of the namespaces.
func report(got <-chan os.Signal, send func(os.Signal) error) {
	for sig := range got {
		if sig == unix.SIGINT {
			sig = interruptReport
		}
		_ = send(sig)
	}
}

// passOn gives a command the signals that the process group has not given it.
func passOn(got <-chan os.Signal, send func(os.Signal) error) {
	missed := 0
	var settled <-chan time.Time
	for {
		select {
		case sig, open := <-got:
			switch {
			case !open:
				return
			case sig == unix.SIGINT:
				missed--
			case sig == interruptReport:
				missed, settled = missed+1, time.After(groupDelay)
			default:
				_ = send(sig)
			}
		case <-settled:
			for ; missed > 0; missed-- {
				_ = send(unix.SIGINT)
			}
		}
	}
}
