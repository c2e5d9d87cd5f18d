package secret

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"raftrig/internal/text/lazyre"
)

// Key makes the hashes by which plans and records recognize a secret. Anyone could test guesses against
// a plain or salted hash, so the key is kept apart from the results.
type Key []byte

// UserKey returns this user's key, which it creates on first use. If that cannot be stored, each
// call returns another.
func UserKey() Key {
	key, _ := storedKey()
	return key
}

func storedKey() (_ Key, stored bool) {
	fresh := Key(rand.Text())
	dir, err := os.UserConfigDir()
	if err != nil {
		return fresh, false
	}
	path := filepath.Join(dir, "raftrig", "plan-key")
	key, err := os.ReadFile(path)
	if err != nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		// A link appears complete, so commands that start at once get the same key.
		draft := path + "." + rand.Text()
		if os.WriteFile(draft, fresh, 0o600) == nil {
			_ = os.Link(draft, path)
		}
		os.Remove(draft)
		key, _ = os.ReadFile(path)
	}
	if len(key) != len(fresh) {
		return fresh, false
	}
	return key, true
}

var (
	// hashedSettings were plain hashes in older records. Setting turns those into what a start records
	// now, so that they still compare equal, and are not published.
	hashedSettings = []string{"command-hash", "config-hash", "config-options-hash"}
	plainHashRE    = lazyre.New(`^[0-9a-f]{16}$`)
)

// Digest tells texts apart, but nobody without the user's key can test guesses against it.
// It is Mask if no key can be stored.
func Digest(text string) string {
	if key, stored := storedKey(); stored {
		return "hmac-" + key.hash(text)
	}
	return Mask
}

// Opaque returns a value of unknown meaning as a result shows it: without its secrets, and as a
// Digest unless it is Plain.
func Opaque(name, value string) string {
	shown := Filter{}.Setting(name, value)
	if shown == Mask || Plain(value) {
		return shown
	}
	return Digest(shown)
}

// processKey stays the same within a process, even if it cannot be stored.
var processKey = sync.OnceValue(UserKey)

// Pseudonym is a short Digest for a label. It tells texts apart even if no key can be stored.
func Pseudonym(text string) string { return processKey().hash(text)[:8] }

func (k Key) hash(text string) string {
	h := hmac.New(sha256.New, k)
	h.Write([]byte(text))
	return fmt.Sprintf("%.8x", h.Sum(nil))
}

// sealRE matches the hashes of a key and of an option.
var sealRE = lazyre.New(` hmac:([0-9a-f]{16}):[0-9a-f]{16}$`)

// Seal returns NAME=value as Shown does, followed by a hash of all of it.
func (k Key) Seal(option string) string {
	return Shown(option) + " hmac:" + k.hash("") + ":" + k.hash(option)
}

// IsSealed reports whether an option is a result of Seal.
func IsSealed(option string) bool { return sealRE.MatchString(option) }

// Matches reports whether sealed was made from option. If another key has made it, only the
// parts that are shown can be compared, and the answer is not certain.
func (k Key) Matches(sealed, option string) (matches, certain bool) {
	if m := sealRE.FindStringSubmatch(sealed); m != nil && m[1] == k.hash("") {
		return strings.HasSuffix(sealed, k.hash(option)), true
	}
	return Shown(sealed) == Shown(option), false
}

// Shown returns NAME=value, sealed or not, without its secrets, or without its value if none is recognized.
func Shown(option string) string {
	if IsSealed(option) {
		return sealRE.ReplaceAllString(option, "")
	}
	name, value, _ := strings.Cut(option, "=")
	if hidden := InQuotes().Setting(name, value); hidden != value {
		return name + "=" + hidden
	}
	return name + "=" + Mask
}
