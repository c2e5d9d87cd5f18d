package sweepcmd

import (
	"fmt"
	"io"
	"path/filepath"

	"raftrig/sweep/operations"
)

// Groups of records in a folder of figures. Each makes one table or one chart.
const (
	groupOperations = "operations"
	groupLibraries  = "library-curves"
	groupSystems    = "system-curves"
)

// listRecords prints the paths of a group's records, one per line. A group may be empty.
func listRecords(w io.Writer, dir, group string) error {
	var files []string
	switch group {
	case groupOperations:
		for _, o := range operations.All {
			files = append(files, operationRecords(dir, o)...)
		}
	case groupLibraries, groupSystems:
		all, err := readAllKept(dir)
		if err != nil {
			return err
		}
		for _, k := range all {
			if k.Parts[partCurve].Class.Library == (group == groupLibraries) {
				curve, _ := filepath.Glob(filepath.Join(dir, k.Product, stepCurve+"-*.json"))
				files = append(files, curve...)
			}
		}
	default:
		return usagef("-records %q: use %s, %s or %s", group, groupOperations, groupLibraries, groupSystems)
	}
	for _, file := range files {
		if _, err := fmt.Fprintln(w, file); err != nil {
			return err
		}
	}
	return nil
}

// operationRecords returns the record of each product that has one for the operation.
func operationRecords(dir string, o operations.Operation) []string {
	files, _ := filepath.Glob(filepath.Join(dir, "*", string(o)+"-1.json"))
	return files
}
