package hosterror

import (
	"errors"
	"fmt"
	"os"
	"testing"
)

func TestIs(t *testing.T) {
	full := os.WriteFile("/dev/full", []byte("x"), 0)
	_, mistyped := os.ReadFile("no such folder/script")
	for err, want := range map[error]bool{
		full:                                    true,
		fmt.Errorf("plan: %v: free some", full): true,
		errors.New("mkdir: cannot create directory 'bin': Read-only file system"): true,
		mistyped: false,
		errors.New(`unknown command "permission denied"`): false,
		nil: false,
	} {
		if Is(err) != want {
			t.Errorf("Is(%v) is not %v", err, want)
		}
	}
}
