package makefile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

var (
	includeRE  = lazyre.New(`(?m)(?:^|\r)[ \t]*-?include[ \t]+([^\r\n]*)`)
	variableRE = lazyre.New(`\b[A-Z][A-Z0-9_]*\b`)
	targetRE   = lazyre.New(`(?m)^([a-z-]+):.*## (.*)$`)
)

// Read parses a file. A missing one is empty, because make reports it.
func Read(path string) File {
	text, _ := os.ReadFile(path)
	f := Parse(string(text))
	f.Path = path
	return f
}

// In returns the Makefile of a folder.
func In(folder string) File { return Read(filepath.Join(folder, "Makefile")) }

// Own returns a folder's Makefile and the files that it includes by a literal name, except raftrig's.
func Own(folder string) []File {
	files := []File{In(folder)}
	for _, path := range files[0].included() {
		if name := filepath.Base(path); name == "common.mk" || name == "words.mk" || strings.ContainsAny(path, "$)") {
			continue
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(folder, path)
		}
		files = append(files, Read(path))
	}
	return files
}

func (f File) included() (words []string) {
	for _, m := range includeRE.FindAllStringSubmatch(f.Text, -1) {
		words = append(words, strings.Fields(withoutComment(m[1]))...)
	}
	return words
}

// Includes reports whether it includes a file with one of these names.
func (f File) Includes(names ...string) bool {
	return slices.ContainsFunc(f.included(), func(path string) bool {
		return slices.Contains(names, path[strings.LastIndexAny(path, "/)")+1:])
	})
}

// Variables returns each word in capitals outside the comments, which may be a variable.
func (f File) Variables() (names []string) {
	for line := range strings.Lines(f.Text) {
		names = append(names, variableRE.FindAllString(withoutComment(line), -1)...)
	}
	return names
}

// Targets yields the targets that have a help text after ##.
func (f File) Targets(yield func(name, help string) bool) {
	for _, m := range targetRE.FindAllStringSubmatch(f.Text, -1) {
		if !yield(m[1], m[2]) {
			return
		}
	}
}
