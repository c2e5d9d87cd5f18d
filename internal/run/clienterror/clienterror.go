// Package clienterror carries the kind of a client's error to the program that started the client,
// so that the program need not interpret the message.
package clienterror

import (
	"errors"

	"raftrig/internal/host/hostlock"
)

// ErrNoSpace refuses a run whose requests would fill /dev/shm. Restarting the cluster frees it.
var ErrNoSpace = errors.New("not enough room in /dev/shm")

// kinds are the errors that keep their identity, by their codes. The first that matches counts.
var kinds = []struct {
	code string
	err  error
}{
	{"no-space", ErrNoSpace},
	{"host-busy", hostlock.ErrBusy},
	{"unsupported", errors.ErrUnsupported},
}

// Code returns the code of an error's kind, or "" if it has none.
func Code(err error) string {
	for _, kind := range kinds {
		if errors.Is(err, kind.err) {
			return kind.code
		}
	}
	return ""
}

// New returns the error of a client that has reported a code, which may be "", and a message.
func New(code, message string) error {
	for _, kind := range kinds {
		if kind.code == code {
			return &reported{kind.err, message}
		}
	}
	return errors.New(message)
}

type reported struct {
	kind    error
	message string
}

func (e *reported) Error() string { return e.message }
func (e *reported) Unwrap() error { return e.kind }

// Refusal is the JSON result of a client's command check, if a run would refuse the arguments.
type Refusal struct {
	Reason string `json:"refused"`
}
