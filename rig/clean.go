package rig

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/system/owned"
)

// cleanMemory removes what killed nodes have left in memory, and keeps their data.
func (c *call) cleanMemory() error {
	err := c.stopAll()
	if left := c.desc.Server.Leftovers; err == nil && left != nil {
		err = c.everywhere(append([]string{"rm", "-rf"}, left...)...)
	}
	sidecar, hasSidecar := c.sidecar()
	if left := c.desc.Sidecar.Leftovers; err == nil && hasSidecar && left != nil {
		err = sidecar.exec(c.ctx, c.Streams, append([]string{"rm", "-rf"}, left...)...)
	}
	return err
}

func (c *call) clean() error {
	if err := c.cleanMemory(); err != nil {
		return err
	}
	if err := c.removeDisks(); err != nil {
		return err
	}
	lines, err := c.remembered()
	var folders, claimed []string
	for _, line := range lines {
		if folder, ok := strings.CutPrefix(line, ifMarked); ok {
			claimed = append(claimed, folder)
		} else {
			folders = append(folders, line)
		}
	}
	if err == nil && claimed != nil {
		err = c.everywhere(owned.RemoveData(claimed...)...)
	}
	if err == nil {
		err = c.everywhere(slices.Concat([]string{"rm", "-rf", "{dir}", "{dir}.lock", "{dir}.fault", "{dir}.config", "{dir}.setup", "{dir}.log", "{dir}.log.1", "{dir}.log.2"}, folders)...)
	}
	if err != nil {
		return err
	}
	if err := owned.RemoveRun(c.runFolder()); err != nil {
		return err
	}
	if others, _ := os.ReadDir(c.runFolder()); len(others) > 0 {
		c.notef("run/%s stays, because raftrig did not create %q in it", c.Name, others[0].Name())
	}
	return nil
}

func (c *call) runFolder() string { return filepath.Join(c.Root, "run", c.Name) }

// checkRunFolder refuses a run folder of the user's. A hook of the Makefile may prepare it, though.
func (c *call) checkRunFolder() error {
	if c.hooked("start") || c.hooked("up") {
		return nil
	}
	return owned.CheckRun(c.runFolder())
}

// ifMarked precedes a folder in the dataList that may have existed before. The others have a random
// name, or are from a release that marked none.
const ifMarked = "if marked: "

// dataList is the file that lists data folders outside the run directory, for clean.
func (c *call) dataList() string { return filepath.Join(c.runFolder(), "data") }

func (c *call) remembered() ([]string, error) {
	text, err := os.ReadFile(c.dataList())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), err
}

func (c *call) lists(line string) bool {
	lines, _ := c.remembered() // remember reports it
	return slices.Contains(lines, line)
}

func (c *call) remember(folder string) error {
	folders, err := c.remembered()
	if err != nil || slices.Contains(folders, folder) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(c.dataList()), 0o755); err != nil {
		return err
	}
	return os.WriteFile(c.dataList(), []byte(strings.Join(append(folders, folder), "\n")+"\n"), 0o644)
}
