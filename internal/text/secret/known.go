package secret

import (
	"encoding/base64"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"raftrig/internal/text/lazyre"
)

// Env passes what this process has learned to raftrig's other programs. Servers do not get it.
const Env = "RAFTRIG_SECRETS"

// maxEnvBytes is below the kernel's limit for one variable.
const maxEnvBytes = 96 << 10

// givenMark is the line of Env after which the values of LearnGiven follow.
const givenMark = "\t"

// knowledge is what a process has learned. It does not change once it is stored.
type knowledge struct {
	values, variables []string
	// distinctive lacks the values that could also be a word or number of raftrig's own.
	all, distinctive Filter
	// given are the values of LearnGiven. unusualGiven lacks those that could be a word of raftrig's own.
	given                  []string
	anyGiven, unusualGiven Filter
}

var (
	learning  sync.Mutex
	learned   atomic.Pointer[knowledge]
	inherited = sync.OnceValue(func() *knowledge { return decode(os.Getenv(Env)) })
)

func current() *knowledge {
	if k := learned.Load(); k != nil {
		return k
	}
	return inherited()
}

func (k knowledge) with(values, variables []string) *knowledge {
	for _, value := range usable(values) {
		if slices.Contains(k.values, value) {
			continue
		}
		k.values, k.all = append(slices.Clip(k.values), value), k.all.With(value)
		if !isOrdinary(value) {
			k.distinctive = k.distinctive.With(value)
		}
	}
	k.variables = slices.Compact(slices.Sorted(slices.Values(slices.Concat(k.variables, variables))))
	k.all.variables, k.distinctive.variables = k.variables, k.variables
	return &k
}

func learn(values, variables []string) {
	learning.Lock()
	defer learning.Unlock()
	learned.Store(current().with(values, variables))
}

// Learn has this process mask the values from now on.
func Learn(values ...string) { learn(values, nil) }

// LearnVariable is Learn for a user's variable that a secret is made of. Its name then counts as
// that of a secret too. It reports false, and learns nothing, for a harmless value such as 1.
func LearnVariable(name, value string) bool {
	if usable([]string{value}) == nil {
		return false
	}
	learn([]string{value}, []string{name})
	return true
}

// Known returns the Filter for settings and for raftrig's own sentences, in which a password such
// as "memory" must not change the meaning.
func Known() Filter { return current().distinctive }

// Quoted applies InQuotes to what a server has sent or received.
func Quoted(text string) string { return InQuotes().Hide(text) }

// protobufRE matches a secret in a request that a server logs in protobuf's text format.
var protobufRE = lazyre.New(`(?i)((?:token|password|secret):)(\\?"[^"]*"?|[^\s>"]+)`)

// LogLine is Quoted for a line of a log, which may also show other clients' requests.
func LogLine(text string) string {
	return Quoted(protobufRE.ReplaceAllString(text, "${1}"+Mask))
}

// Head is like Quoted for the first n bytes of a text. It also masks a secret that begins in them.
func Head(text string, n int) string {
	head, _ := InQuotes().cut(text, n)
	return head
}

// Environ returns the entry for a program's environment, or nil if nothing was learned.
func Environ() []string {
	k := current()
	if k.values == nil && k.given == nil {
		return nil
	}
	text := strings.Join(k.variables, " ")
	for _, value := range slices.Concat(k.values, []string{givenMark}, k.given) {
		if base64.RawURLEncoding.EncodedLen(len(text)+1+len(value)) <= maxEnvBytes {
			text += "\n" + value
		}
	}
	return []string{Env + "=" + base64.RawURLEncoding.EncodeToString([]byte(text))} // which make leaves alone
}

func decode(encoded string) *knowledge {
	text, _ := base64.RawURLEncoding.DecodeString(encoded)
	secrets, given, _ := strings.Cut(string(text), "\n"+givenMark)
	lines := strings.Split(secrets, "\n")
	return knowledge{}.with(lines[1:], strings.Fields(lines[0])).withGiven(strings.Split(given, "\n"))
}
