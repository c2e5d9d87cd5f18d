package rig

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/option/derive"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/makefile"
	"raftrig/rig/internal/describe"
)

// description is a product's description with the options that it was made for.
type description struct {
	desc *describe.Description
	// settings are the options of all sources but the command line, as they were when make ran.
	settings option.Set
	// defaultDurable is the durability that was chosen for lack of DURABLE, if any.
	defaultDurable string
}

// askMakefile runs make once for each set of the options that it may read.
func (p *Product) askMakefile(ctx context.Context) (*description, error) {
	if err := p.Link(); err != nil { // the Makefile looks for the installed programs
		return nil, err
	}
	vars := slices.DeleteFunc(slices.Clone(p.vars), func(v option.Var) bool {
		o := option.Lookup(v.Name)
		perCall := o != nil && o.Group.PerCall || strings.HasPrefix(v.Name, "RAFTRIG_") || v.Name == option.KINDS.String()
		unusualSize := option.In(v.Name, option.CLUSTER) && v.Value != option.CLUSTER.Row().Default // it may be UNSUPPORTED
		return perCall && !slices.Contains(p.uses, v.Name) && !unusualSize
	})
	args := assignments(vars)
	slices.Sort(args)
	key := strings.Join(args, "\x00")
	p.cache.Lock()
	defer p.cache.Unlock()
	if d := p.cache.descriptions[key]; d != nil {
		return d, nil
	}
	root, err := p.makeRoot()
	if err != nil {
		return nil, err
	}
	args = append(args, "-p", "-r", "rig-describe", "RAFTRIG_ROOT="+root, "RAFTRIG_NAMES="+strings.Join(option.Names(), " "))
	stored, _, err := p.Stored(p.selected())
	if err != nil {
		return nil, err
	}
	env := []string{"LC_ALL=C"}
	for _, v := range stored.Written(option.Environment) { // make gets only this product's part
		if own, applies := v.For(p.Name); !applies {
			args = append(args, "--eval=undefine "+v.Name)
		} else if own != v {
			env = append(env, own.String())
		}
	}
	if delays, known := derive.ReadDelays(stored.Add(option.CommandLine, vars...)); known {
		args = append(args, "rig-delays="+delays.String())
	}
	out, err := output(ctx, command{argv: makeArgs(p.Folder, args...), dir: p.Root, env: env})
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if out == "" && err != nil { // make has not run, because it prints its database even after an error
		return nil, err
	}
	d := &description{desc: describe.Parse(out, root, p.Root)}
	if err != nil || d.desc.Product == "" {
		return nil, p.describeError(err)
	}
	d.settings = stored.Add(option.ProductMakefile, d.desc.Options...)
	options := d.settings.Add(option.CommandLine, vars...).From()
	if err := p.applyRules(ctx, d, options); err != nil {
		return nil, err
	}
	if options.Has(option.SERVER_FLAGS) { // they may change the replication window
		d.desc.Client.Window = describe.Window{}
	}
	can := &d.desc.Capabilities
	can.BuiltIn, can.Library, can.Profiles = p.builtIn(), p.Library(), p.Profiles()
	p.cache.descriptions[key] = d
	return d, nil
}

// describeError explains why make has printed no description. A mistyped line says more than make does.
func (p *Product) describeError(err error) error {
	c := &call{Product: p, description: &description{desc: new(describe.Description)}}
	return cmp.Or(c.checkLines(), exit.Usagef("%s: %w", p.Name, cmp.Or(err, errors.New("its Makefile does not describe a product"))))
}

// assignments are options as arguments of make.
func assignments(vars []option.Var) []string {
	var args []string
	for _, v := range vars {
		args = append(args, strings.ReplaceAll(v.String(), "$", "$$"))
	}
	return args
}

// hooked reports whether a Makefile has added to a command, or replaced it.
func (d *description) hooked(command string) bool {
	r := d.desc.Targets[command]
	if r.RecipeFile != "" && !r.HasCommonRecipe() {
		return true
	}
	return slices.ContainsFunc(r.Prerequisites, func(target string) bool {
		if slices.Contains(d.after(command), target) {
			return d.hooked(target)
		}
		return !slices.Contains(buildTargets, target)
	})
}

var nameRE = regexp.MustCompile(`(?m)^[\x{feff} \t]*PRODUCT[ \t]*:?=[ \t]*([a-z0-9][a-z0-9_-]*)`)

// readMakefile returns the name that a Makefile gives its product and, for a product
// that is not built in, the variables that it and its own includes use.
func readMakefile(folder string) (name string, uses []string, err error) {
	text, err := os.ReadFile(filepath.Join(folder, "Makefile"))
	if err != nil {
		return "", nil, err
	}
	if slices.Contains(text, '\r') && !slices.Contains(text, '\n') {
		return "", nil, exit.Usagef("%s/Makefile ends its lines with CR, which make cannot read: save it with Unix line endings", folder)
	}
	name = filepath.Base(folder)
	if m := nameRE.FindSubmatch(text); m != nil {
		name = string(m[1])
	}
	if class := catalog.Find(name).Class; class == catalog.System && makefile.Parse(string(text)).Has("LIBRARY_READS") {
		return name, nil, exit.Usagef("%s/Makefile sets LIBRARY_READS, but %s/builtin.mk declares a system: make it class := library", folder, name)
	} else if class != "" {
		return name, nil, nil
	}
	for _, f := range makefile.Own(folder) {
		uses = append(uses, f.Variables()...)
	}
	if slices.Contains(uses, "HTTP_WRITE") { // mk/http.mk reads these
		uses = append(uses, option.ENDPOINTS.String(), option.PORT.String(), "HTTP_CONNECTIONS")
	}
	return name, uses, nil
}
