package owned

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// DataAction is what a node's host does with a data folder.
type DataAction string

// The actions. A folder is raftrig's if it has a mark, FOLDER.raftrig, which is outside it because
// servers refuse unknown files.
const (
	// ClaimData marks a folder as raftrig's, unless it already has files.
	ClaimData DataAction = "claim"
	// WipeData removes raftrig's folder for a new node, and keeps the mark.
	WipeData DataAction = "wipe"
	// RemoveData removes raftrig's folder and its mark.
	RemoveData DataAction = "remove"
)

// Apply carries out the action on this host, where a relative folder counts from root. It reports
// whether the folder is foreign: it has files and no mark, and is left as it is.
func (a DataAction) Apply(root, folder string) (foreign bool, err error) {
	if folder == "" { // it would stand for root
		return false, nil
	}
	if !filepath.IsAbs(folder) {
		folder = root + "/" + folder // Join would resolve ".." without regard to links
	}
	mark := folder + ".raftrig"
	_, err = os.Stat(mark)
	marked := err == nil
	switch {
	case !marked && !isVacant(folder):
		return true, nil
	case a == ClaimData && !marked:
		_ = writeMark(mark) // a folder that cannot be created is left for the server to report
		return false, nil
	case a == ClaimData || !marked:
		return false, nil
	case a == WipeData:
		return false, os.RemoveAll(folder)
	case a == RemoveData:
		if err := os.RemoveAll(folder); err != nil {
			return false, err
		}
		return false, os.RemoveAll(mark) // another host with the same disk may have removed it
	}
	return false, fmt.Errorf("unknown action %q on a data folder", a)
}

// isVacant reports whether nothing is at a path, or an empty folder. A link is the user's.
func isVacant(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.IsDir() {
		return err != nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return false
	}
	defer dir.Close()
	_, err = dir.Readdirnames(1)
	return err == io.EOF
}

// writeMark also syncs the mark's parents, because a server syncs only the folders that it creates.
func writeMark(mark string) error {
	parent, _ := filepath.Split(mark)
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return err
	}
	if err := os.WriteFile(mark, nil, 0o666); err != nil {
		return err
	}
	for _, path := range []string{mark, parent, parent + "..", parent + "../.."} {
		if f, err := os.Open(path); err == nil { // one that cannot be read was not created here
			_ = f.Sync()
			f.Close()
		}
	}
	return nil
}
