package dragonboat

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v4/logger"
)

// The library logs to one place for the process, whichever node it is for, so
// logs knows the nodes of this process.
var logs = new(logbook)

func init() { logger.SetLoggerFactory(func(string) logger.ILogger { return libraryLogger{logs} }) }

// repeatInterval is how often a message of one kind is written: the library
// says once a second or more that a node cannot be reached.
const repeatInterval = 10 * time.Second

const timeFormat = "2006-01-02T15:04:05.000Z"

// logbook writes warnings and errors to the output of the node that was
// started last, in lines.
type logbook struct {
	mu      sync.Mutex
	nodes   []*process
	written map[string]time.Time // by format; there are as many as in the source
}

func (l *logbook) join(n *process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = append(l.nodes, n)
}

func (l *logbook) leave(n *process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.nodes {
		if l.nodes[i] == n {
			l.nodes = append(l.nodes[:i], l.nodes[i+1:]...)
			return
		}
	}
}

// output is called with mu held.
func (l *logbook) output() io.Writer {
	if len(l.nodes) == 0 {
		return io.Discard // what closing goroutines still have to say
	}
	return l.nodes[len(l.nodes)-1].shared.LogOutput
}

func (l *logbook) error(format string, args ...any) { l.limited("ERROR", format, args) }

// limited writes a kind of message once per repeatInterval.
func (l *logbook) limited(level, format string, args []any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if last, ok := l.written[format]; ok && now.Sub(last) < repeatInterval {
		return
	}
	if l.written == nil {
		l.written = make(map[string]time.Time)
	}
	l.written[format] = now
	fmt.Fprintf(l.output(), "%s [%s] %s\n", now.UTC().Format(timeFormat), level, line(format, args))
}

// detail writes a message below level error, and reports true, if the node is verbose.
func (l *logbook) detail(level, format string, args []any) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.nodes); n > 0 && l.nodes[n-1].shared.Verbose {
		fmt.Fprintf(l.output(), "%s [%s] %s\n", time.Now().UTC().Format(timeFormat), level, line(format, args))
		return true
	}
	return false
}

// fatal ends the process. The library calls it where it cannot go on, from
// goroutines of its own: nothing can be returned to anybody. What it was about
// to store is not acknowledged. A directory in memory goes with the process.
func (l *logbook) fatal(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	err := errors.New(line(format, args))
	if len(l.nodes) == 0 {
		panic(err) // nothing of a node runs
	}
	n := l.nodes[len(l.nodes)-1]
	for _, a := range args {
		if full, ok := a.(error); ok && errors.Is(full, syscall.ENOSPC) {
			err = fmt.Errorf("%s: no room for the log or a snapshot: free some, or move it, and start the node again (%w)", n.dir.Path, err)
			break
		}
	}
	for _, n := range l.nodes {
		n.dir.removeMemory()
	}
	n.shared.Fail(err)
}

// line is a message in one line. Errors are shown without the stack trace that
// the library's formats ask for.
func line(format string, args []any) string {
	plain := make([]any, len(args))
	for i, a := range args {
		plain[i] = a
		if err, ok := a.(error); ok {
			plain[i] = err.Error()
		}
	}
	return strings.Join(strings.Fields(fmt.Sprintf(format, plain...)), " ")
}

// libraryLogger is the library's view.
type libraryLogger struct{ *logbook }

func (libraryLogger) SetLevel(logger.LogLevel)    {}
func (libraryLogger) Debugf(string, ...any)       {}
func (l libraryLogger) Infof(f string, a ...any)  { l.detail("INFO", f, a) }
func (l libraryLogger) Errorf(f string, a ...any) { l.error(f, a...) }
func (l libraryLogger) Panicf(f string, a ...any) { l.fatal(f, a...) }

func (l libraryLogger) Warningf(f string, a ...any) {
	if !l.detail("WARN", f, a) {
		l.limited("WARN", f, a)
	}
}
