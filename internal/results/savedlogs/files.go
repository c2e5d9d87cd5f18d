package savedlogs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/logs"
)

// Stdin is the name of the standard input.
const Stdin = "-"

// Files returns the files of a list of paths, patterns and folders, which has commas or spaces between
// them. A relative one counts from the working directory or, if it is not there, from root.
func Files(list, root string) (files []string, err error) {
	entries := []string{list}
	if matches(list, root) == nil {
		entries = strings.Split(list, ",")
	}
	for _, entry := range entries {
		names := []string{strings.TrimSpace(entry)}
		if matches(names[0], root) == nil {
			names = strings.Fields(entry)
		}
		for _, name := range names {
			found := matches(name, root)
			if found == nil {
				return nil, fmt.Errorf("%s: no such file: give files, folders or patterns such as 'member*.log', or - for the standard input", name)
			}
			files = append(files, found...)
		}
	}
	if files == nil {
		return nil, errors.New("it names no file: give files, folders or patterns such as 'member*.log'")
	}
	slices.Sort(files)
	return slices.Compact(files), nil
}

func matches(name, root string) []string {
	if name == Stdin {
		return []string{Stdin}
	}
	if rest, ok := strings.CutPrefix(name, "~/"); ok {
		name = filepath.Join(os.Getenv("HOME"), rest)
	}
	places := []string{name}
	if !filepath.IsAbs(name) && name != "" {
		places = append(places, filepath.Join(root, name))
	}
	for _, place := range places {
		paths := []string{filepath.Clean(place)}
		if _, err := os.Stat(place); err != nil {
			paths, _ = filepath.Glob(place) // a malformed pattern matches nothing
		} else if isFolder(place) {
			entries, _ := os.ReadDir(place)
			paths = results.Map(entries, func(e fs.DirEntry) string { return filepath.Join(place, e.Name()) })
		}
		if paths = slices.DeleteFunc(paths, isFolder); len(paths) > 0 {
			return paths
		}
	}
	return nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// shortNames returns the files' names, or their paths if those names are not unique.
func shortNames(files []string) []string {
	names := results.Map(files, filepath.Base)
	if len(slices.Compact(slices.Sorted(slices.Values(names)))) < len(names) {
		return files
	}
	return names
}

// InputError means that a file cannot be diagnosed.
type InputError struct{ error }

// read adds a file to the digest. A log that ends early is read up to there, with a note.
func (r *Result) read(d *logs.Digest, path, name string, stdin io.Reader) (logs.Counts, error) {
	in := stdin
	if path == Stdin {
		path, name = "the standard input", "stdin"
	} else {
		file, err := os.Open(path)
		if err != nil {
			return logs.Counts{}, InputError{err}
		}
		defer file.Close()
		in = file
	}
	n, err := d.Read(name, in)
	switch {
	case err != nil && n.Lines == 0:
		return n, InputError{fmt.Errorf("%s: %w", path, err)}
	case 20*n.Recognized < n.Lines:
		return n, InputError{fmt.Errorf("%s is not a log: only %d of its %d lines have a time or a level: give what the server wrote to its standard error", path, n.Recognized, n.Lines)}
	case err != nil:
		r.Notes = append(r.Notes, fmt.Sprintf("%s is damaged after line %d: %v", name, n.Lines, err))
	case n.Lines == 0:
		r.Notes = append(r.Notes, name+" is empty")
	}
	r.Logs = append(r.Logs, Log{name, n.Lines})
	return n, nil
}
