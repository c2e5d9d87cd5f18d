package terminal

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/text/secret"
)

// OriginsEnv passes Origins to fleet and the clients, as JSON.
const OriginsEnv = "RAFTRIG_ORIGINS"

// Origins say where the options that were not typed are set, such as .env:3, by name.
type Origins map[string]string

// Env returns the variable that passes the origins to a program.
func (o Origins) Env() string {
	text, _ := json.Marshal(o) // a map of strings cannot fail
	return OriginsEnv + "=" + string(text)
}

// subjectRE matches an option where a message is about it: at the start of a clause.
// Advice, such as "use DURABLE=written", has a verb before the option.
var subjectRE = regexp.MustCompile(`(?:^|: )([A-Z][A-Z0-9_]*)\b`)

// Remark says where the options which a message is about are set. It is "" if they were typed.
func (o Origins) Remark(message string) string {
	var remarks []string
	for _, m := range subjectRE.FindAllStringSubmatch(message, -1) {
		name := m[1]
		remark := name + " is set in " + o[name]
		// A program that was run by another has already added its remark.
		if o[name] != "" && !slices.Contains(remarks, remark) && !strings.Contains(message, name+" is set in ") {
			remarks = append(remarks, remark)
		}
	}
	if remarks == nil {
		return ""
	}
	return " (" + strings.Join(remarks, "; ") + ")"
}

// InheritedOrigins returns those that raftrig has passed to this process.
func InheritedOrigins() (origins Origins) {
	_ = json.Unmarshal([]byte(os.Getenv(OriginsEnv)), &origins) // without raftrig there are none
	return origins
}

// Error returns the error line of a client, without a newline.
func Error(program, message string) string {
	message = secret.Message(message)
	return program + ": " + message + InheritedOrigins().Remark(message)
}
