package rig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/diskctl"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
)

// runFolder is run/PRODUCT in the root. It has the folders of local nodes, and the files in which
// one command leaves facts about the cluster for the next.
type runFolder string

func (f runFolder) path(name string) string { return filepath.Join(string(f), name) }

func (f runFolder) write(name, text string) error {
	if err := os.MkdirAll(string(f), 0o755); err != nil {
		return err
	}
	return os.WriteFile(f.path(name), []byte(text), 0o644)
}

// checkOwned refuses a folder of that name which is the user's. A hook of the Makefile may prepare it, though.
func (f runFolder) checkOwned(h hooks) error {
	if h.changesStart() {
		return nil
	}
	return owned.CheckRun(string(f))
}

// externalData is a data folder outside the run folder, which clean has to remove.
type externalData struct {
	path string
	// mayHaveExisted is set if it may be the user's, and is then removed only if it has raftrig's mark.
	// Other folders have a random name, or are from a release that marked none.
	mayHaveExisted bool
}

const (
	// dataListFile has one externalData per line.
	dataListFile = "data"
	// ifMarked begins the line of a folder that may have existed.
	ifMarked = "if marked: "
)

func (f runFolder) externalData() (folders []externalData, err error) {
	text, err := os.ReadFile(f.path(dataListFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r == '\n' }) {
		path, mayHaveExisted := strings.CutPrefix(line, ifMarked)
		folders = append(folders, externalData{path, mayHaveExisted})
	}
	return folders, err
}

func (f runFolder) listsData(data externalData) bool {
	folders, _ := f.externalData() // addData reports it
	return slices.Contains(folders, data)
}

func (f runFolder) addData(data externalData) error {
	folders, err := f.externalData()
	if err != nil || slices.Contains(folders, data) {
		return err
	}
	var text strings.Builder
	for _, folder := range append(folders, data) {
		if folder.mayHaveExisted {
			text.WriteString(ifMarked)
		}
		text.WriteString(folder.path + "\n")
	}
	return f.write(dataListFile, text.String())
}

// frontendFile exists while the cluster runs with the common front end.
const frontendFile = "common-frontend"

// connecting commands use the running cluster's client port.
var connecting = append([]string{"status", "leader", "transfer-leader", "client", "diagnose", "verify", "agree", "stall"}, option.OnRunningCluster...)

// trackFrontend remembers from start to stop that the cluster has the common front end, and refuses
// commands that omit it: a native client would only see closed connections. common says whether the
// options select it. The call precedes the command, which may replace this process.
func (f runFolder) trackFrontend(options option.Set, common bool) error {
	command, marker := options.Command(), f.path(frontendFile)
	starts, allNodes := command == "start" || command == "up", !options.Has(option.NODES)
	switch {
	case starts && common:
		return f.write(frontendFile, "")
	case !osfile.Exists(marker):
		return nil
	case allNodes && (starts || command == "stop"):
		return os.Remove(marker)
	case !common && (starts || slices.Contains(connecting, command)):
		return exit.Usagef("the %s cluster runs with FRONTEND=common: give that option to %s too, or stop the cluster", filepath.Base(string(f)), command)
	}
	return nil
}

// unmountDisks removes the disk that NODE_DISK or a private fleet has made of each local node's
// folder, because a mount point cannot be removed.
func (f runFolder) unmountDisks(root string) error {
	entries, _ := os.ReadDir(string(f)) // none if no node has run here
	for _, entry := range entries {
		folder := f.path(entry.Name())
		var outer, inner unix.Stat_t
		mounted := unix.Stat(string(f), &outer) == nil && unix.Lstat(folder, &inner) == nil && inner.Dev != outer.Dev
		if !mounted || !strings.HasPrefix(entry.Name(), "node") {
			continue
		}
		var disk unix.Statfs_t
		ours := unix.Statfs(folder, &disk) == nil && (disk.Type == unix.TMPFS_MAGIC || diskctl.Disks(root).Served())
		if !ours {
			continue
		}
		if err := unix.Unmount(folder, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW); err != nil {
			return fmt.Errorf("unmount %s: %w: run clean as root", folder, err)
		}
	}
	return nil
}
