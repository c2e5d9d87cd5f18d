package dragonboat

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/gateway/serve"
)

func TestMemoryDir(t *testing.T) {
	o, shm := serve.Options{ID: 2, Peers: map[int]string{1: "h:1", 2: "[::1]:8421"}}, inMemory(t)
	path := filepath.Join(shm, "raftrig-dragonboat-2-___1__8421")
	left := filepath.Join(path, "left", "behind")
	os.MkdirAll(left, 0o700)
	d, err := openDir(o, shm)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(left); d.Path != path || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("in %s, what was left behind: %v", d.Path, err)
	}
	os.MkdirAll(d.library(), 0o700)
	if _, err := openDir(o, shm); err == nil || !strings.Contains(err.Error(), path+" is in use by another process") {
		t.Errorf("a second one: %v", err)
	}
	if _, err := os.Stat(d.library()); err != nil {
		t.Error("a second one has removed the first one's")
	}
	if err := d.close(); err != nil {
		t.Error(err)
	}
	if entries, _ := os.ReadDir(shm); len(entries) > 0 {
		t.Errorf("left behind: %v", entries)
	}
}

func TestMemoryDirRefused(t *testing.T) {
	for dir, want := range map[string]string{
		"/proc":                            "-shm /proc: not on a tmpfs",
		filepath.Join(inMemory(t), "none"): "none: no such directory",
	} {
		o := serve.Options{ID: 1, Peers: map[int]string{1: "h:1"}}
		if _, err := openDir(o, dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", dir, err, want)
		}
	}
}
