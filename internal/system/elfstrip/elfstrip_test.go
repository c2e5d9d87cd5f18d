package elfstrip

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func sum(t *testing.T, data []byte) [sha256.Size]byte {
	t.Helper()
	s, err := Sum(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	return [sha256.Size]byte(s)
}

func TestStrip(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "main")
	if err := os.WriteFile(file+".go", []byte("package main\nfunc main() { print(`runs`) }"), 0o644); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-trimpath", "-o", file, file+".go")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	original, _ := os.ReadFile(file)
	var stripped []byte
	for range 2 { // stripping again loses nothing
		if err := Strip(file); err != nil {
			t.Fatal(err)
		}
		stripped, _ = os.ReadFile(file)
		if want := sha256.Sum256(original); sum(t, original) != want || sum(t, stripped) != want {
			t.Error("the sum is not the original's SHA-256")
		}
	}
	if out, err := exec.Command(file).CombinedOutput(); string(out) != "runs" {
		t.Errorf("got %q (%v)", out, err)
	}
	if _, err := buildinfo.ReadFile(file); err != nil {
		t.Error(err)
	}
	before, _ := elf.NewFile(bytes.NewReader(original))
	after, err := elf.NewFile(bytes.NewReader(stripped))
	if err != nil || before.Section(".symtab") == nil || len(stripped) > len(original)*4/5 {
		t.Fatalf("%d of %d bytes remain (%v)", len(stripped), len(original), err)
	}
	for _, s := range before.Sections {
		if s.Flags&elf.SHF_ALLOC == 0 || s.Type == elf.SHT_NOBITS {
			continue
		}
		want, _ := s.Data()
		if got, err := after.Section(s.Name).Data(); err != nil || !bytes.Equal(got, want) {
			t.Errorf("section %s has changed (%v)", s.Name, err)
		}
	}
	stripped[after.Section(".text").Offset] ^= 1
	if sum(t, stripped) == sha256.Sum256(original) {
		t.Error("modified code has the original's sum")
	}
}

func TestOtherFiles(t *testing.T) {
	for _, text := range []string{"", "#!/bin/sh\n", "\x7fELF"} {
		file := filepath.Join(t.TempDir(), "server")
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		err := Strip(file)
		if got, _ := os.ReadFile(file); err == nil || string(got) != text {
			t.Errorf("%q became %q (%v)", text, got, err)
		}
		if sum(t, []byte(text)) != sha256.Sum256([]byte(text)) {
			t.Errorf("%q: the sum is not its SHA-256", text)
		}
	}
}
