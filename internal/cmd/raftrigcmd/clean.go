package raftrigcmd

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/owned"
	"raftrig/rig"
)

// clean removes the data of the selected products. In a checkout, it then removes bin/ and run/.
func clean(ctx context.Context, w rig.Workspace, products productOpener, options option.Set, out console) error {
	all, err := w.Products(ctx)
	if err != nil {
		return err
	}
	names, err := products.names(ctx, options)
	if err != nil {
		return err
	}
	if slices.Equal(names, all) {
		names = append(names, "example")
	}
	for _, name := range names {
		p, err := products.open(name, passedOn(options, option.PRODUCTS)...)
		if name == "example" && err != nil {
			continue // not installed
		}
		if err == nil {
			err = p.Do(ctx, out.aside(), "clean")
		}
		if err != nil {
			return err
		}
	}
	if w.Root != w.Home || w.Installed() { // bin/ and run/ are in the user's project
		return nil
	}
	// A product that was not named may still run, and its data is not to be removed.
	if others, _ := filepath.Glob(filepath.Join(w.Root, "run/*/cluster")); others != nil {
		out.say("bin/ and run/ stay, because %s has not been cleaned: name it in PRODUCTS", filepath.Base(filepath.Dir(others[0])))
		return nil
	}
	return errors.Join(owned.RemoveBuilds(ctx, w.Home, w.Bin("")), owned.RemoveRuns(filepath.Join(w.Root, "run")))
}
