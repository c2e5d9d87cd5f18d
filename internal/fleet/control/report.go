package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/hosterror"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

// Reporter prints the errors of requests for a user.
type Reporter struct {
	// Stderr may be nil.
	Stderr io.Writer
	// Origins say where the options are set that an error may be about.
	Origins terminal.Origins
	// Commands are the request's arguments, whose secrets an error may quote.
	Commands []string
}

// Report prints an error, and returns the exit status for it. ctx is that of the request.
func (r Reporter) Report(ctx context.Context, err error) (status int) {
	interrupted := ctx.Err() != nil || err == context.Canceled // the command of alone may have got the signal
	if !interrupted && errors.Is(err, syscall.EPIPE) {
		return 128 + int(syscall.SIGPIPE) // as for any program whose reader has ended
	}
	if r.Stderr != nil {
		for _, line := range r.Describe(err) {
			fmt.Fprintln(record.Printable(r.Stderr), "fleet:", line)
		}
	}
	switch {
	case interrupted:
		return exit.Interrupted
	case errors.As(err, new(exit.UsageError)) && !hosterror.Is(err):
		return exit.Usage
	}
	return exit.Failure
}

// Describe returns a line for each failure. Hosts that failed alike share one, as in "node 1, 3: ...".
func (r Reporter) Describe(err error) []string {
	if err == context.Canceled {
		err = ErrInterrupted
	}
	failures := fleet.NodeErrors(err)
	if failures == nil {
		return []string{r.message(err)}
	}
	var messages []string
	hosts := map[string][]int{}
	for _, failure := range failures {
		message := r.message(failure.Err)
		if !slices.Contains(messages, message) {
			messages = append(messages, message)
		}
		hosts[message] = append(hosts[message], failure.Node)
	}
	var lines []string
	for _, message := range messages {
		lines = append(lines, hostList(hosts[message])+": "+message)
	}
	return lines
}

func (r Reporter) message(err error) string {
	return secret.In(r.Commands...).Hide(secret.Message(r.Origins.Locate(err).Error()))
}

// hostList names hosts, and leaves out the word "node" after the first.
func hostList(ids []int) string {
	var names []string
	for i, id := range ids {
		if i > 0 && id > 0 && ids[0] > 0 {
			names = append(names, strconv.Itoa(id))
		} else {
			names = append(names, inventory.Title(id))
		}
	}
	return strings.Join(names, ", ")
}
