package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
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

	given []option.Var // as written
	vars  []option.Var // canonical
	own   []string     // those of them that a command has chosen; see WithOwn
	uses  []string
	cache *cache
	held  *lease // on the cluster that Fresh has started
}

// cache is shared by the Products that With derives from each other.
type cache struct {
	sync.Mutex
	descriptions map[string]*description
	// done are the build targets, pushes and client queries that need no repetition.
	done map[string]string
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
	p := &Product{Workspace: w, Folder: folder, cache: &cache{descriptions: map[string]*description{}, done: map[string]string{}}}
	var err error
	if p.Name, p.uses, err = readMakefile(folder); errors.As(err, new(UsageError)) {
		return nil, err
	} else if err != nil || folder == w.Home {
		return nil, exit.Usagef("%s is not a product: use a name that raftrig help lists, or a folder with a Makefile", name)
	}
	if slices.Contains(strings.Split(os.Getenv(builtEnv), "\n"), folder) {
		p.AssumeBuilt()
	}
	return p.With(options...)
}

// With returns the product with further options, which override its own. An empty
// value unsets an option.
func (p *Product) With(options ...string) (*Product, error) {
	q := *p
	q.given = slices.Clone(p.given)
	for _, s := range options {
		v, ok := option.ParseVar(s)
		if !ok {
			return nil, exit.Usagef("%q: expected NAME=value", s)
		}
		q.given = append(slices.DeleteFunc(q.given, func(x option.Var) bool { return x.Name == v.Name }), v)
	}
	var err error
	if q.vars, err = option.Canonical(p.selected(), q.given); err != nil {
		return nil, UsageError{Err: err}
	}
	return &q, nil
}

// Argument returns the word that selects the product on a command line in the root: its name if
// that leads to it, and otherwise its folder.
func (p *Product) Argument() string {
	switch folder, err := filepath.Rel(p.Root, p.Folder); {
	case folder == p.Name || p.builtIn() || p.Folder == filepath.Join(p.Home, p.Name):
		return p.Name
	case err != nil || !filepath.IsLocal(folder):
		return p.Folder
	case folder == ".":
		return folder
	default:
		return "./" + folder
	}
}

// folderOption records the Argument, for the command that repeats a run.
func (p *Product) folderOption() []string {
	if p.Argument() == p.Name {
		return nil
	}
	return []string{"PRODUCTS=" + p.Argument()}
}

// Uses lists the variables that the Makefile refers to. It is nil for raftrig's own
// products, which declare their options.
func (p *Product) Uses() []string { return p.uses }

// Library reports whether the product has the common front end.
func (p *Product) Library() bool { return p.selected().IsLibrary() }

// Profiles reports whether the product has a stock and a tuned profile.
func (p *Product) Profiles() bool { return p.has(option.PROFILE) }

// UnsupportedError means that a product cannot run with its options, such as a profile
// with a durability. Comparisons report such a run as n/a, not as a failure.
type UnsupportedError struct{ Product, Reason string }

func (e UnsupportedError) Error() string { return e.Product + ": n/a: " + e.Reason }

// Supports returns an UnsupportedError if the Makefile sets UNSUPPORTED for these options, or
// if the product lacks the durability, non-voters or follower reads that they ask for. It builds and
// starts nothing.
func (p *Product) Supports(ctx context.Context) error {
	c, err := p.call(ctx, Streams{})
	if err == nil {
		err = c.checkDurability()
	}
	if err != nil {
		return err
	}
	if why := c.desc.Capabilities.Unsupported; why != "" {
		return UsageError{Err: UnsupportedError{p.Name, why}}
	}
	return p.SupportsGeography(ctx)
}

// AssumeBuilt declares the programs up to date, so that no command builds them.
func (p *Product) AssumeBuilt() {
	p.cache.Lock()
	defer p.cache.Unlock()
	for _, target := range buildTargets {
		p.cache.done[target] = ""
	}
}

// Missing returns what this host lacks to build the servers, or "".
func (p *Product) Missing(ctx context.Context) (string, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return "", err
	}
	if why := d.desc.Missing; why != "" {
		return fmt.Sprintf("no %s server: %s", p.Name, why), nil
	}
	return "", nil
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

// Do carries out a command with everything that it depends on, such as the build.
// A word that is no command of raftrig is a target of the product's Makefile.
func (p *Product) Do(ctx context.Context, s Streams, name string) error {
	if c := p.logsCall(ctx, s, name); c != nil {
		return c.diagnoseLogs()
	}
	c, err := p.call(ctx, s)
	if err != nil {
		return err
	}
	step, native := steps[name]
	if err := p.PrecheckCommand(ctx, name); err != nil {
		return err
	}
	if name == "up" || name == "start" { // before a build that may take minutes
		if err := p.SupportsGeography(ctx); err != nil {
			return err
		}
	}
	if option.APPLY.Row().AppliesTo(name) {
		if err := c.supportsApply(); err != nil {
			return err
		}
	}
	if slices.Contains(buildTargets, name) && !native {
		return c.build(name)
	}
	if !native || c.hooked(name) {
		if err := c.build(c.buildFor(name)); err != nil {
			return err
		}
		return c.delegate(name)
	}
	if name == "restart" {
		if p, err = p.With(again.Is(1)); err != nil {
			return err
		}
	}
	for _, before := range c.after(name) {
		if err := p.Do(ctx, s.aside(), before); err != nil {
			return err
		}
	}
	if err := c.build(step.build); err != nil {
		return err
	}
	return p.Step(ctx, s, name)
}

// Step carries out a command without what it depends on, which make has done.
func (p *Product) Step(ctx context.Context, s Streams, name string) error {
	if c := p.logsCall(ctx, s, name); c != nil {
		return c.diagnoseLogs()
	}
	step, ok := steps[name]
	if !ok {
		return exit.Usagef("unknown command %q", name)
	}
	if step.run == nil {
		return nil
	}
	c, err := p.callFor(ctx, s, name)
	if err != nil {
		return err
	}
	if err := c.options.CheckBooleans(); err != nil {
		return UsageError{Err: err}
	}
	if name == "push" || name == "stop" { // push precedes every start, and stop every clean
		if err := c.checkRunFolder(); err != nil {
			return err
		}
		c.removeAbandoned()
	}
	if err := c.trackFrontend(name); err != nil {
		return err
	}
	if err := c.checkRelease(name); err != nil {
		return err
	}
	return c.located(step.run(c))
}

// Check fails if an option applies to none of the commands.
func (p *Product) Check(commands []string) error {
	problems, err := option.Selection{Commands: commands, Products: []option.Product{p.selected()}}.Check(p.given)
	if err == nil && problems != nil {
		err = problems[0]
	}
	if err != nil {
		return UsageError{Err: err}
	}
	return nil
}
