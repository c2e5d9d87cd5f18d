package search

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/makefile"
	"raftrig/internal/text/shell"
	"raftrig/internal/text/textfile"
)

// serverFolder, within a finding, has copies of the user's files that its command needs.
const serverFolder = "server"

const (
	programVariable = "SERVER_PROGRAM"
	maxCopiedBytes  = 1 << 20
)

var includeRE = regexp.MustCompile(`(?m)^include +(.+?)[ \t\r]*$`)

// portable copies a described server's Makefile, its start script and a SERVER_CONFIG to a finding's
// folder, without their secrets. No other file is copied, because any may be secret. It returns the
// commands for the finding's folder, and one of the original files, or "" if there are none.
func (c Commands) portable(finding string) (_ Commands, original string, err error) {
	folder, assigned := c.Product, map[string]string{}
	save := func(from, name, text string, mode os.FileMode) {
		path := filepath.Join(finding, serverFolder, name)
		original, err = from, errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), mode))
	}
	if text := withIncludes(folder); filepath.IsAbs(folder) && makefile.Parse(text).Assignments()["HTTP_WRITE"] != "" {
		c.Product, assigned = "./"+serverFolder, makefile.Parse(text).Assignments()
		save(filepath.Join(folder, "Makefile"), "Makefile", maskedMakefile(text), 0o644)
	}
	// attach copies the file that a variable names, if keeps accepts it, and otherwise refers to the original.
	attach := func(variable string, mode os.FileMode, keeps func(text string) bool) {
		name, folders, given := strings.TrimSpace(assigned[variable]), []string{folder}, false
		for _, v := range option.ParseVars(c.Given) {
			if own, ok := v.For(filepath.Base(folder)); ok && own.Name == variable {
				name, folders, given = own.Value, []string{option.Workdir(), folder}, true
			}
		}
		path := locate(name, folders...)
		if path == "" || variable == programVariable && !strings.Contains(name, "/") { // which is on the PATH
			return
		}
		name = strings.TrimPrefix(name, "$(CURDIR)/")
		switch text := readSmall(path); {
		case !keeps(text):
		case !given && filepath.IsLocal(name): // an option would override more than the file's name
			save(path, name, masked(text), mode)
			return
		default:
			save(path, filepath.Base(path), masked(text), mode)
			path = "./" + serverFolder + "/" + filepath.Base(path)
		}
		c.Given = append(slices.Clip(c.Given), variable+"="+path)
	}
	attach(option.SERVER_CONFIG.String(), 0o644, func(text string) bool { return text != "" })
	if c.Product != folder {
		attach(programVariable, 0o755, func(text string) bool { return strings.HasPrefix(text, "#!") })
	}
	return c, original, err
}

// replayScript prefers the user's own files, which have their secrets and whatever else they refer to.
func replayScript(original, own, portable string) []string {
	return []string{
		fmt.Sprintf("if [ -f %s ] && cd %s 2>/dev/null; then", shell.Arg(original), shell.Arg(option.Workdir())),
		"\t" + own,
		"else",
		"\t" + `cd "$(dirname "$0")" && ` + portable,
		"fi",
	}
}

// withIncludes returns a folder's Makefile with its own includes in place, and with one of common.mk
// that works in any folder.
func withIncludes(folder string) string {
	return includeRE.ReplaceAllStringFunc(readSmall(filepath.Join(folder, "Makefile")), func(line string) string {
		name := includeRE.FindStringSubmatch(line)[1]
		if filepath.Base(name) == "common.mk" {
			return "include $(shell raftrig home)/common.mk"
		}
		if path := locate(name, folder); path != "" {
			return readSmall(path)
		}
		return line
	})
}

// locate returns the regular file that a name means in the first of the folders that has it, or "".
func locate(name string, folders ...string) string {
	for _, folder := range folders {
		path := strings.TrimPrefix(name, "$(CURDIR)/")
		if !filepath.IsAbs(path) {
			path = filepath.Join(folder, path)
		}
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// readSmall returns "" for a file that is missing or large.
func readSmall(path string) string {
	text, err := textfile.Read(path, maxCopiedBytes)
	if err != nil {
		return ""
	}
	return string(text)
}
