package terminal

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"

	"raftrig/internal/text/about"
)

// OriginsEnv passes Origins to fleet and the clients, as JSON. Each program locates its own errors,
// so that no other has to interpret their messages.
const OriginsEnv = "RAFTRIG_ORIGINS"

// Origins say where the options that were not typed are set, such as .env:3, by name.
type Origins map[string]string

// Env returns the variable that passes the origins to a program.
func (o Origins) Env() string {
	text, _ := json.Marshal(o) // a map of strings cannot fail
	return OriginsEnv + "=" + string(text)
}

// InheritedOrigins returns those that raftrig has passed to this process.
func InheritedOrigins() (origins Origins) {
	_ = json.Unmarshal([]byte(os.Getenv(OriginsEnv)), &origins) // without raftrig there are none
	return origins
}

// locatedError is an error whose message ends with the origins of some options.
type locatedError struct {
	err    error
	remark string
	// named are those options, with the ones that an earlier Locate has named.
	named []string
}

func (e *locatedError) Error() string { return e.err.Error() + e.remark }
func (e *locatedError) Unwrap() error { return e.err }

// Locate adds to an error's message where the options are set that it is about (see package about).
// It leaves out those that were typed, and those that an earlier Locate has named.
func (o Origins) Locate(err error) error {
	var named, remarks []string
	if earlier, ok := errors.AsType[*locatedError](err); ok {
		named = slices.Clone(earlier.named)
	}
	for _, name := range about.Options(err) {
		if o[name] != "" && !slices.Contains(named, name) {
			named, remarks = append(named, name), append(remarks, name+" is set in "+o[name])
		}
	}
	if remarks == nil {
		return err
	}
	return &locatedError{err, " (" + strings.Join(remarks, "; ") + ")", named}
}
