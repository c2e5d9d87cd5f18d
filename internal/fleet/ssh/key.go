package ssh

import (
	"bytes"
	"encoding/pem"
	"os"
	"strings"
)

// unencryptedStart begins a key in OpenSSH's format whose cipher is "none".
const unencryptedStart = "openssh-key-v1\x00\x00\x00\x00\x04none"

// encrypted reports whether a private key has a passphrase.
func encrypted(file string) bool {
	text, _ := os.ReadFile(file)
	switch block, _ := pem.Decode(text); {
	case block == nil:
		return false
	case block.Type == "OPENSSH PRIVATE KEY":
		return !bytes.HasPrefix(block.Bytes, []byte(unencryptedStart))
	default: // PKCS #8 says so in its type, and PKCS #1 in a header
		return strings.Contains(block.Type+block.Headers["Proc-Type"], "ENCRYPTED")
	}
}
