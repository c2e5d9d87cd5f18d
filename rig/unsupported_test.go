package rig

import (
	"errors"
	"path/filepath"
	"testing"

	"raftrig/internal/testkit/short"
)

func TestUnsupportedClusterSizeIsAUsageError(t *testing.T) {
	short.Skip(t, "runs make")
	home, _ := filepath.Abs("..")
	for size, refused := range map[string]bool{"1": true, "3": false, "5": false, "7": true} {
		p, err := Workspace{Root: t.TempDir(), Home: home}.Product("nats", "CLUSTER="+size)
		if err == nil {
			err = p.Supports(t.Context())
		}
		if (err != nil) != refused || refused && !(errors.As(err, new(UsageError)) && errors.As(err, new(UnsupportedError))) {
			t.Errorf("CLUSTER=%s: %v", size, err)
		}
	}
}
