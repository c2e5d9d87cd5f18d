// Package clienterror carries the kind of a client's error to the program that started the client,
// so that the program need not interpret the message.
package clienterror

import "errors"

// ErrNoSpace refuses a run whose requests would fill /dev/shm. Restarting the cluster frees it.
var ErrNoSpace = errors.New("not enough room in /dev/shm")

// kinds has each error by its code in record.Progress.
var kinds = map[string]error{"no-space": ErrNoSpace}

// Code returns the code of an error's kind, or "" if it has none.
func Code(err error) string {
	for code, kind := range kinds {
		if errors.Is(err, kind) {
			return code
		}
	}
	return ""
}

// New returns the error of a client that has reported a code, which may be "", and a message.
func New(code, message string) error {
	return &reported{kinds[code], message}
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
