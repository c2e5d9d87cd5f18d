package envfile

import (
	"strings"

	"raftrig/internal/text/textfile"
)

// decode converts text to UTF-8 with LF line endings. It leaves a binary file as it
// is, and parsing then refuses its first line.
func decode(text string) string {
	decoded, err := textfile.Decode([]byte(text))
	if err != nil {
		return text
	}
	return strings.TrimSuffix(string(decoded), "\x1a") // the DOS end-of-file mark
}
