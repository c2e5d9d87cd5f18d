package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
)

// Product is a product with a set of options. Its methods may be called concurrently.
type Product struct {
	Workspace
	// Name is PRODUCT in its Makefile, which is in Folder.
	Name, Folder string
	// Planner carries out the commands that make several runs, such as sweep, which are built on this
	// package. Without one, they are left to make, whose recipes call raftrig.
	Planner func(context.Context, Plan) error

	uses   []string
	line   commandLine
	shared *shared
	held   *lease // on the cluster that Fresh has started
}

// Product opens a product by name or folder. Options have the form NAME=value.
func (w Workspace) Product(name string, options ...string) (*Product, error) {
	folder := name
	if !filepath.IsAbs(name) {
		folder = filepath.Join(w.Root, name)
		if w.Home != "" && !strings.Contains(name, "/") && name != "." && !osfile.Exists(filepath.Join(folder, "Makefile")) {
			folder = filepath.Join(w.Home, name)
		}
	}
	p := &Product{Workspace: w, Folder: folder}
	var err error
	if p.Name, p.uses, err = readMakefile(folder); errors.As(err, new(UsageError)) {
		return nil, err
	} else if err != nil || folder == w.Home {
		return nil, exit.Usagef("%s is not a product: use a name that raftrig help lists, or a folder with a Makefile", name)
	}
	p.shared = newShared(p.identity())
	if slices.Contains(strings.Split(os.Getenv(builtEnv), "\n"), folder) {
		p.AssumeBuilt()
	}
	return p.With(options...)
}

func (p *Product) identity() identity {
	return identity{workspace: p.Workspace, name: p.Name, folder: p.Folder, uses: p.uses}
}

func (p *Product) describe(ctx context.Context) (*described, error) {
	return p.shared.describer.describe(ctx, p.line)
}

// With returns the product with further options, which override its own. An empty
// value unsets an option.
func (p *Product) With(options ...string) (*Product, error) {
	line, err := p.line.with(p.identity().forOptions(), options...)
	if err != nil {
		return nil, err
	}
	q := *p
	q.line = line
	return &q, nil
}

// WithOwn is With for options that a command has chosen, and not its user. No warning names them.
func (p *Product) WithOwn(options ...string) (*Product, error) {
	line, err := p.line.withAutomatic(p.identity().forOptions(), options...)
	if err != nil {
		return nil, err
	}
	q := *p
	q.line = line
	return &q, nil
}

// Argument returns the word that selects the product on a command line in the root: its name if
// that leads to it, and otherwise its folder.
func (p *Product) Argument() string { return p.identity().argument() }

// Uses lists the variables that the Makefile refers to. It is nil for raftrig's own
// products, which declare their options.
func (p *Product) Uses() []string { return p.uses }

// Library reports whether the product has the common front end.
func (p *Product) Library() bool { return p.identity().forOptions().IsLibrary() }

// Profiles reports whether the product has a stock and a tuned profile.
func (p *Product) Profiles() bool { return p.identity().hasOption(option.PROFILE) }

// Takes reports whether the product's servers can be given DURABLE, DATA_DIR,
// ELECTION_TIMEOUT or SERVER_FLAGS, or a variable that is no option.
func (p *Product) Takes(ctx context.Context, name string) bool {
	if declaresOption(p.identity(), name) { // make need not run
		return true
	}
	d, err := p.describe(ctx)
	if err != nil {
		return option.Lookup(name) != nil // the command reports the error
	}
	return newServerOptions(ctx, d).takes(name)
}

// AssumeBuilt declares the programs up to date, so that no command builds them.
func (p *Product) AssumeBuilt() { p.shared.builder.markBuilt(buildTargets...) }

// Missing is [Product.LacksForBuild] as a message that names the product, or "".
func (p *Product) Missing(ctx context.Context) (string, error) {
	why, err := p.LacksForBuild(ctx)
	if why == "" {
		return "", err
	}
	return fmt.Sprintf("no %s server: %s", p.Name, why), nil
}

// LacksForBuild returns what this host lacks to build the servers, or "".
func (p *Product) LacksForBuild(ctx context.Context) (string, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return "", err
	}
	return d.desc.Missing, nil
}

// Cold returns how long the servers are slow after their start.
func (p *Product) Cold(ctx context.Context) (time.Duration, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return 0, err
	}
	return d.desc.Server.Cold.Value, d.desc.Server.Cold.Err
}

// Capabilities returns what the product can do with its options. It builds and starts nothing.
func (p *Product) Capabilities(ctx context.Context) (catalog.Capabilities, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return catalog.Capabilities{}, err
	}
	return d.desc.Capabilities, nil
}

// FixedMembers reports whether the Makefile declares that the cluster cannot change its members.
func (p *Product) FixedMembers(ctx context.Context) bool {
	d, err := p.describe(ctx)
	return err == nil && d.desc.Capabilities.FixedMembers
}

// Check fails if an option applies to none of the commands.
func (p *Product) Check(commands []string) error {
	problems, err := option.Selection{Commands: commands, Products: []option.Product{p.identity().forOptions()}}.Check(p.line.written)
	if err == nil && problems != nil {
		err = problems[0]
	}
	if err != nil {
		return UsageError{Err: err}
	}
	return nil
}
