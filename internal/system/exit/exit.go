// Package exit defines the exit statuses of all commands.
package exit

import (
	"fmt"
	"os"

	"raftrig/internal/text/about"
)

const (
	OK          = 0
	Failure     = 1   // also a safety violation
	Usage       = 2   // a wrong command, option or input file
	Invalid     = 3   // the run is INVALID, or the comparison is undecided
	Missed      = 4   // the SLO, or another stated requirement, was missed
	Interrupted = 130 // as a shell reports SIGINT
)

// ReportEnv is set for a program whose standard error another one reads. It then prints its warnings
// and the kind of its failure as lines of JSON.
const ReportEnv = "RAFTRIG_REPORT"

// Reports says whether ReportEnv is set for this process.
func Reports() bool { return os.Getenv(ReportEnv) != "" }

// UsageError is a wrong product, command or option. It ends a command with the status Usage.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }

// Usagef returns a UsageError.
func Usagef(format string, args ...any) error {
	return UsageError{about.Quoting(fmt.Errorf(format, args...), args)}
}
