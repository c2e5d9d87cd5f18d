package prometheus

import (
	"errors"
	"io/fs"
	"strings"

	"golang.org/x/net/http/httpguts"

	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/textfile"
	"raftrig/loadgen"
)

const headerExample = "X-Scope-OrgID: tenant"

// readHeaders adds the headers in a file to every request, and their values to the secrets. Its
// errors quote neither a line nor the file's name, which may be the header itself.
func (c *client) readHeaders(file string) error {
	if file == "" {
		return nil
	}
	text, err := textfile.ReadAny(file, 1<<20)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	if err != nil {
		return loadgen.Usagef("PROMETHEUS_HEADERS: %v: it names a file with lines such as %s", err, headerExample)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, value, _ := strings.Cut(line, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		switch {
		case !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) || value == "" ||
			strings.ContainsAny(name[:1]+value[:1], `"'`) || strings.Contains(strings.ReplaceAll(value, "\t", " "), " #"):
			return loadgen.Usagef("PROMETHEUS_HEADERS: line %d: expected a header without quotes or a comment, such as %s", i+1, headerExample)
		case c.headers.Get(name) != "":
			return about.Option("LOGIN", loadgen.Usagef("PROMETHEUS_HEADERS: line %d: LOGIN or an earlier line already sets this header: remove one of them", i+1))
		}
		c.headers.Set(name, value)
		secret.Learn(append(secret.OfHeader(name, value), value)...)
	}
	return nil
}
