package fleet

import (
	"os/exec"
	"strings"
	"testing"

	"raftrig/internal/host/inventory"
)

// A prompt without a newline precedes both the host's platform and the agent's greeting.
func TestSSHLoginPrintsAnUnfinishedLine(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	f.OnLogin(t, "printf 'lab> '")
	if sent := mustPush(t, f, 1); len(sent) > 0 {
		t.Errorf("it was sent %q again", sent)
	}
	if _, err := f.Status(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestSSHEncryptedKey(t *testing.T) {
	t.Parallel()
	f := openSSH(t, func(inv *inventory.Inventory) {
		inv.SSHOpts = append(inv.SSHOpts, "-o", "IdentityAgent=none")
		if out, err := exec.Command("ssh-keygen", "-p", "-a", "1", "-P", "", "-N", "passphrase", "-f", inv.SSHKey).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	})
	if _, err := f.Status(t.Context()); err == nil || !strings.Contains(err.Error(), "is encrypted") || !strings.Contains(err.Error(), "ssh-add ") {
		t.Error(err)
	}
}
