package ssh

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestEncryptedKeys(t *testing.T) {
	if _, err := exec.LookPath("ssh-keygen"); err != nil {
		t.Skip(err)
	}
	for _, format := range []string{"RFC4716", "PKCS8", "PEM"} {
		for _, passphrase := range []string{"", "passphrase"} {
			key := filepath.Join(t.TempDir(), "key")
			if out, err := exec.Command("ssh-keygen", "-q", "-t", "ecdsa", "-a", "1", "-m", format, "-N", passphrase, "-f", key).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if got := encrypted(key); got != (passphrase != "") {
				t.Errorf("%s with %q: %v", format, passphrase, got)
			}
		}
	}
}
