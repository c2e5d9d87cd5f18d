// Package about marks errors with the options whose values they refuse. The program that prints
// such an error can then say where those are set, however the message is worded.
package about

import "slices"

type optionError struct {
	error
	name string
}

func (e *optionError) Unwrap() error { return e.error }

// Option returns err with the mark that it is about an option, such as RATE. Its message stays the
// same. An option that a message only recommends is not marked. A nil error stays nil.
func Option(name string, err error) error {
	if err == nil {
		return nil
	}
	return &optionError{err, name}
}

// Options returns the marks of an error and of all that it wraps, each once and the outermost first.
func Options(err error) (names []string) {
	var wrapped []error
	switch e := err.(type) {
	case *optionError:
		names, wrapped = []string{e.name}, []error{e.error}
	case interface{ Unwrap() error }:
		wrapped = []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		wrapped = e.Unwrap()
	}
	for _, inner := range wrapped {
		for _, name := range Options(inner) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// Quoting gives err the marks of the errors among the arguments of its format. A message that
// quotes an error with %v does not wrap it, but is still about the same options.
func Quoting(err error, args []any) error {
	for _, arg := range args {
		quoted, _ := arg.(error)
		for _, name := range slices.Backward(Options(quoted)) {
			if !slices.Contains(Options(err), name) {
				err = Option(name, err)
			}
		}
	}
	return err
}
