package etcdraft

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"go.etcd.io/raft/v3"

	"raftrig/gateway/serve"
)

// logger writes warnings and errors, or if it is verbose from level info.
type logger struct {
	// fail ends the process: the library calls Panic and Fatal where it cannot go on.
	fail    func(error)
	verbose bool
	prefix  string // names the group, if there are several

	mu   sync.Mutex
	out  io.Writer
	said map[string]bool // by once
}

var _ raft.Logger = (*logger)(nil)

// ofGroup returns the logger for a group's library, whose messages name only the node.
func (l *logger) ofGroup(o serve.Options) *logger {
	if o.Groups <= 1 {
		return l
	}
	prefix := fmt.Sprintf("group %d: ", o.Group)
	return &logger{out: l.out, verbose: l.verbose, prefix: prefix, fail: func(err error) { l.fail(fmt.Errorf("%s%w", prefix, err)) }}
}

func (l *logger) line(level, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fmt.Fprintf(l.out, "%s [%s] etcdraft: %s%s\n", time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), level, l.prefix, strings.TrimSpace(text))
}

// maxComplaints bounds what strangers can make a node say.
const maxComplaints = 100

// once writes a line, if it has not been written before.
func (l *logger) once(text string) {
	l.mu.Lock()
	known := l.said[text] || len(l.said) >= maxComplaints
	if !known {
		if l.said == nil {
			l.said = make(map[string]bool)
		}
		l.said[text] = true
	}
	l.mu.Unlock()
	if !known {
		l.line("ERROR", text)
	}
}

func (l *logger) Error(v ...any)                 { l.line("ERROR", fmt.Sprint(v...)) }
func (l *logger) Errorf(format string, v ...any) { l.line("ERROR", fmt.Sprintf(format, v...)) }

func (l *logger) Panic(v ...any)                 { l.fail(errors.New(fmt.Sprint(v...))) }
func (l *logger) Panicf(format string, v ...any) { l.fail(fmt.Errorf(format, v...)) }
func (l *logger) Fatal(v ...any)                 { l.fail(errors.New(fmt.Sprint(v...))) }
func (l *logger) Fatalf(format string, v ...any) { l.fail(fmt.Errorf(format, v...)) }

func (l *logger) Debug(...any)          {}
func (l *logger) Debugf(string, ...any) {}

func (l *logger) Warning(v ...any)                 { l.line("WARN", fmt.Sprint(v...)) }
func (l *logger) Warningf(format string, v ...any) { l.line("WARN", fmt.Sprintf(format, v...)) }

func (l *logger) Info(v ...any) { l.Infof("%s", fmt.Sprint(v...)) }

func (l *logger) Infof(format string, v ...any) {
	if l.verbose {
		l.line("INFO", fmt.Sprintf(format, v...))
	}
}
