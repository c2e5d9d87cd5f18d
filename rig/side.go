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
	d, err := p.describe(ctx)
	if err != nil {
		return nil, err
	}
	path := filepath.Clean(d.fromRoot(side))
	info, err := os.Stat(path)
	isFile, program := err == nil && info.Mode().IsRegular(), d.desc.Server.ProgramOption
	executable := isFile && info.Mode()&0o111 != 0
	switch {
	case executable && program != "":
		return programSide(ctx, p, d, path)
	case isFile && !executable && d.hasOption(option.SERVER_CONFIG):
		return []string{"SERVER_CONFIG=" + path}, nil
	case d.desc.Targets["variant"].RecipeFile != "" || len(d.desc.Targets["variant"].Prerequisites) > 0 || option.VariantTarget(p.Name, side) != "variant":
		return nil, nil
	case program == "":
		return nil, fmt.Errorf("%s cannot run another server: set SERVER_PROGRAM in its Makefile, or add a rule variant", p.Name)
	case isFile:
		return nil, fmt.Errorf("it is not executable, and %s has no SERVER_CONFIG: run chmod +x if it is a program", p.Name)
	}
	return nil, fmt.Errorf("no such file, and %s has no rule variant that builds versions or folders: give the path of a program", p.Name)
}

// programSide makes a program ready to be pushed.
func programSide(ctx context.Context, p *Product, d *described, path string) ([]string, error) {
	name := d.desc.Server.ProgramOption
	options := []string{name + "=" + path}
	if d.builtIn() {
		return append(options, option.SERVER_VERSION.Is("")), nil
	}
	// Both sides would run the same program if the command did not depend on it.
	if a, b := supportedWith(ctx, d, options...), supportedWith(ctx, d, name+"="+os.DevNull); a != nil && b != nil && slices.Equal(a.desc.Server.Command, b.desc.Server.Command) {
		return nil, fmt.Errorf("%s would not run it: start $(SERVER_BIN) in SERVER_CMD, and do not set SERVER_BIN", p.Name)
	}
	p, err := p.With(options...)
	if err != nil {
		return nil, err
	}
	var said Capture
	err = p.Do(ctx, said.Streams(nil), "rig-program")
	return options, said.Explain(err)
}
