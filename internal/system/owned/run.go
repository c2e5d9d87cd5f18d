package owned

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// runNames matches the names that raftrig uses in run/PRODUCT.
const runNames = `^(cluster|data|setup(-\d+)?|temporary|common-frontend|\.(cluster|setup|node\d+\.\w+)\.\d+|` +
	`(node\d+|client\d*)(\.(lock|pid|lease|fault|config|setup|log|log\.[12]))?)$`

// ClusterState is run/PRODUCT/cluster.
var ClusterState = Kind{start: `^\{"nodes":\d+,"on":`}

// showsUse reports whether a file of a run folder is one that a start leaves there.
func showsUse(path string) bool {
	switch name := filepath.Base(path); {
	case name == "cluster":
		return ClusterState.At(path)
	case name == "data":
		return Kind{start: `\{id\}`}.At(path)
	case name == "setup":
		return Kind{start: `^\{.*"(?i:declared|template)":`}.At(path)
	case name == "temporary":
		return Kind{start: `^$|^\{"folders":`}.At(path)
	default:
		return filepath.Ext(name) == ".lock" && Kind{start: `^$`}.At(path)
	}
}

// runFiles lists the entries of a run folder that have raftrig's names.
func runFiles(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // none if no node has run here
	names := regexp.MustCompile(runNames)
	for _, e := range entries {
		if names.MatchString(e.Name()) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// CheckRun fails if raftrig has not used a run folder, and would replace or remove something in it.
func CheckRun(dir string) error {
	paths := runFiles(dir)
	if slices.ContainsFunc(paths, showsUse) {
		return nil
	}
	for _, path := range paths {
		if temporary, _ := filepath.Match("setup-*", filepath.Base(path)); !temporary && !empty(path) {
			return fmt.Errorf("%s is not raftrig's, and was not changed: move it away, or run raftrig in another directory", path)
		}
	}
	return nil
}

func empty(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return err != nil || info.Size() == 0
	}
	entries, _ := os.ReadDir(path)
	return len(entries) == 0
}

// RemoveRun removes raftrig's files from a run folder that has passed CheckRun, and then the folder
// if it is empty.
func RemoveRun(dir string) (err error) {
	for _, path := range runFiles(dir) {
		err = errors.Join(err, os.RemoveAll(path))
	}
	removeEmpty(dir)
	return err
}

// RemoveRuns removes raftrig's files from run/, and then that folder if it is empty.
func RemoveRuns(run string) (err error) {
	entries, _ := os.ReadDir(run) // none if no node has run here
	ofFleet := regexp.MustCompile(`^(netns|ssh_known_hosts|unfetched-\d+\.json)$`)
	for _, e := range entries {
		if path := filepath.Join(run, e.Name()); ofFleet.MatchString(e.Name()) {
			err = errors.Join(err, os.RemoveAll(path))
		} else if slices.ContainsFunc(runFiles(path), showsUse) {
			err = errors.Join(err, RemoveRun(path))
		}
	}
	removeEmpty(run)
	return err
}

// removeEmpty removes a folder that has no entries, but no link to one.
func removeEmpty(dir string) {
	if info, err := os.Lstat(dir); err == nil && info.IsDir() {
		_ = os.Remove(dir) // it fails if there are entries
	}
}
