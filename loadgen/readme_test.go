package loadgen_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"raftrig/internal/testutil/short"
)

// The file is outside the module, so it cannot import internal packages, as a user's cannot.
func TestReadmeClientCompiles(t *testing.T) {
	short.Skip(t, "builds a program")
	page, err := os.ReadFile("README.md")
	block := regexp.MustCompile("(?s)```go\n(package main\n.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("README.md has no program: %v", err)
	}
	source := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(source, block[1], 0o644); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-o", os.DevNull, source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // as for the clients, whose packages are then cached
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
