package rig

import (
	"errors"
	"io/fs"
	"path/filepath"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
	"raftrig/record"
)

func readsRecord(command string) bool { return command == "verify" || command == "timeline" }

// checkPaths refuses a record that is missing, and a folder that cannot take a run's files.
// The files of a client that is reached over ssh are on its host, and are not checked.
func checkPaths(product identity, options option.Set, out string) error {
	command := options.Command()
	if overSSH(options) {
		return nil
	}
	if file := options.Text(option.RECORD); file != "" && readsRecord(command) {
		if _, err := record.Read(product.fromRoot(file)); errors.Is(err, fs.ErrNotExist) {
			return option.About(option.RECORD, exit.Usagef("RECORD=%s: no such file: name a run's record, or omit it to use the latest", file))
		}
	}
	if !makesRuns(command) {
		return nil
	}
	if err := osfile.CheckWritable(product.fromRoot(out)); err != nil {
		return option.About(option.OUT, exit.Usagef("OUT=%s: %v: name a folder that you can write to", out, err))
	}
	if prefix := options.Text(option.HDR_OUT); prefix != "" {
		if err := osfile.CheckWritable(product.fromRoot(filepath.Dir(prefix))); err != nil {
			return option.About(option.HDR_OUT, exit.Usagef("HDR_OUT=%s: %v: name a file in a folder that you can write to", prefix, err))
		}
		if err := owned.CheckHistograms(product.fromRoot(prefix)); err != nil {
			return option.About(option.HDR_OUT, exit.Usagef("HDR_OUT=%s: %v", prefix, err))
		}
	}
	return nil
}
