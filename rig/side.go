package rig

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"raftrig/internal/option"
)

// Side returns the options that start the servers from a file, for a side of ab: an executable
// file is their program, and any other their configuration. It returns nil if the Makefile's rule
// variant has to build the side.
func (p *Product) Side(ctx context.Context, side string) ([]string, error) {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return nil, err
	}
	path := filepath.Clean(c.fromRoot(side))
	info, err := os.Stat(path)
	isFile, program := err == nil && info.Mode().IsRegular(), c.desc.Server.ProgramOption
	executable := isFile && info.Mode()&0o111 != 0
	switch {
	case executable && program != "":
		return c.programSide(program, path)
	case isFile && !executable && c.has(option.SERVER_CONFIG):
		return []string{"SERVER_CONFIG=" + path}, nil
	case c.desc.Targets["variant"].RecipeFile != "" || len(c.desc.Targets["variant"].Prerequisites) > 0 || option.VariantTarget(c.Name, side) != "variant":
		return nil, nil
	case program == "":
		return nil, fmt.Errorf("%s cannot run another server: set SERVER_PROGRAM in its Makefile, or add a rule variant", c.Name)
	case isFile:
		return nil, fmt.Errorf("it is not executable, and %s has no SERVER_CONFIG: run chmod +x if it is a program", c.Name)
	}
	return nil, fmt.Errorf("no such file, and %s has no rule variant that builds versions or folders: give the path of a program", c.Name)
}

// has reports whether the product has an option that only some have.
func (p *Product) has(k option.Key) bool {
	return slices.Contains(p.uses, k.String()) || slices.Contains(k.Row().Products, p.Name)
}

// programSide makes a program ready to be pushed. name is the option that selects it.
func (c *call) programSide(name, path string) ([]string, error) {
	options := []string{name + "=" + path}
	if c.builtIn() {
		return append(options, option.SERVER_VERSION.Is("")), nil
	}
	// Both sides would run the same program if the command did not depend on it.
	if a, b := c.supported(options...), c.supported(name+"="+os.DevNull); a != nil && b != nil && slices.Equal(a.desc.Server.Command, b.desc.Server.Command) {
		return nil, fmt.Errorf("%s would not run it: start $(SERVER_BIN) in SERVER_CMD, and do not set SERVER_BIN", c.Name)
	}
	p, err := c.With(options...)
	if err != nil {
		return nil, err
	}
	var said Capture
	err = p.Do(c.ctx, said.Streams(nil), "rig-program")
	return options, said.Explain(err)
}
