package rig

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"unicode"

	"raftrig/internal/system/exit"
)

// plain reports whether make and the shell take a path as it is. mk/words.mk has the same list.
func plain(path string) bool {
	return !strings.ContainsAny(path, "'\"`$\\();&|<>*?[{%:") && !strings.ContainsFunc(path, func(r rune) bool { return r <= ' ' || unicode.IsControl(r) })
}

// unusable matches what no root may contain: a control character, a part of a file name
// pattern or a placeholder of fleet.
var unusable = regexp.MustCompile(`[\p{Cc}*?[\\]|\{[a-z]+(:[^{}]*)?\}`)

// makeRoot returns the root for make, which cannot quote a path. For a root such as
// "my runs" that is an alias: a symbolic link in the temporary directory, which is created
// if necessary. A checkout has no alias, because make also runs in it; mk/words.mk refuses it.
func (w Workspace) makeRoot() (string, error) {
	if plain(w.Root) || w.Root == w.Home {
		return w.Root, nil
	}
	if part := unusable.FindString(w.Root); part != "" {
		return "", exit.Usagef("%q: raftrig does not support %q in a path: run it in another directory", w.Root, part)
	}
	dir := os.TempDir()
	if !plain(dir) || !filepath.IsAbs(dir) {
		dir = "/tmp"
	}
	var err error
	for i := range 16 { // other users may have the first names
		link := filepath.Join(dir, fmt.Sprintf("%s%x", aliasPrefix(w.Root), i))
		err = os.Symlink(w.Root, link)
		if info, statErr := os.Lstat(link); statErr == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() && unalias(link) == w.Root {
			return link, nil
		}
	}
	return "", fmt.Errorf("make requires a link to %q: %v: set TMPDIR to a writable directory", w.Root, err)
}

func aliasPrefix(root string) string {
	sum := sha256.Sum256([]byte(root))
	return fmt.Sprintf("raftrig-root-%x-", sum[:8])
}

// unalias returns the root that an alias stands for, and any other path as it is.
func unalias(path string) string {
	if root, err := os.Readlink(path); err == nil && strings.HasPrefix(filepath.Base(path), aliasPrefix(root)) {
		return root
	}
	return path
}
