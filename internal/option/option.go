package option

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"raftrig/internal/catalog"
	"raftrig/internal/text/about"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

// Option is a row of the table: one NAME=value setting.
type Option struct {
	Name    string
	Type    Type
	Default string
	Help    string
	// Commands that read it; nil means all.
	Commands []string
	// Flag is its name for a client or fleet, unless that is its own name in lower case.
	Flag string
	// Defaults replace Default for some commands.
	Defaults []Default
	// LineOnly options are read only from the command line. Each gives consent, or changes the
	// question that one command answers, which a forgotten value must not do for later commands.
	LineOnly bool
	// OwnWith are the commands that have a value of their own, which only the command line replaces.
	// A value that was stored for other commands would change their load, or resize a paid fleet.
	OwnWith []string
	// PerRun means that most plans set it for each of their runs.
	PerRun bool
	// Products are the built-in products that have it; nil means all. Any other product
	// has it if its Makefile uses the name.
	Products []string
	// Requires is what a product must be capable of. If it is nil, every product that has the option is.
	Requires *Requirement
	// Refusals are the cases in which it cannot have an effect.
	Refusals []Refusal
	// ClientChecks means that only a product's client knows which values are valid.
	ClientChecks bool
	// Scope says which runs become incomparable if they differ in it. It comes from the option's setting
	// in package record, which groups stored runs without this table.
	Scope record.Scope
	// Group is its section in the reference.
	Group *Group
	// variants are the declarations of an option that several products have, each with its own choices.
	variants []Option
}

// Default is an option's default with some commands.
type Default struct {
	Value    string
	Commands []string
}

// DefaultFor returns the option's default with a command.
func (o *Option) DefaultFor(command string) string {
	for _, d := range o.Defaults {
		if slices.Contains(d.Commands, command) {
			return d.Value
		}
	}
	return o.Default
}

// Group is a section of the table.
type Group struct {
	Title string
	// PerCall means that only Go reads the options, so changing one requires no new
	// description of the product.
	PerCall bool
	// Hidden options are accepted but not listed.
	Hidden  bool
	Options []Option
}

// Var is an option with its value.
type Var struct{ Name, Value string }

func (v Var) String() string { return v.Name + "=" + v.Value }

var varRE = lazyre.New(`^[A-Za-z_][A-Za-z0-9_.]*=`)

// ParseVar splits NAME=value.
func ParseVar(s string) (Var, bool) {
	name, value, _ := strings.Cut(s, "=")
	return Var{name, value}, varRE.MatchString(s)
}

// ParseVars splits each NAME=value.
func ParseVars(options []string) (vars []Var) {
	for _, s := range options {
		v, _ := ParseVar(s)
		vars = append(vars, v)
	}
	return vars
}

// Strings returns each variable as NAME=value.
func Strings(vars []Var) (options []string) {
	for _, v := range vars {
		options = append(options, v.String())
	}
	return options
}

// Groups returns the whole table.
var Groups = sync.OnceValue(func() []*Group {
	Load.Options = withKnobs(Load.Options)
	all := []*Group{Load, Server, Conditions, Plans, Control, Products, Fleet, EC2, Build, Makefile}
	catalog.Check(declare(all, catalog.Products))
	for _, g := range all {
		for i := range g.Options {
			g.Options[i].Group, g.Options[i].Scope = g, record.ScopeOfOption(g.Options[i].Name)
		}
	}
	return all
})

// hostRE matches the inventory keys of further hosts.
var hostRE = lazyre.New(`^(?:(NODE)[1-7]|(CLIENT)[2-8]?)(_PRIVATE|_ZONE)?$`)

// Lookup returns the option with that name, or nil.
func Lookup(name string) *Option {
	switch m := hostRE.FindStringSubmatch(name); {
	case m != nil && m[1] != "":
		name = "NODE1" + m[3]
	case m != nil:
		name = "CLIENT" + m[3]
	case strings.HasPrefix(name, ServerEnv):
		return serverVariable(name)
	case strings.HasPrefix(name, "AWS_"):
		name = "AWS_PROFILE"
	case strings.HasPrefix(name, "TF_"):
		name = "TF_MIRROR"
	}
	return find(Groups(), name)
}

func find(groups []*Group, name string) *Option {
	for _, g := range groups {
		if i := slices.IndexFunc(g.Options, func(o Option) bool { return o.Name == name }); i >= 0 {
			return &g.Options[i]
		}
	}
	return nil
}

// Names lists the options that are not hidden.
func Names() []string {
	var names []string
	for o := range rows {
		if !o.Group.Hidden {
			names = append(names, o.Name)
		}
	}
	return names
}

// Parse validates a value and returns it in the form that Makefiles and programs
// expect. An empty value means that the option is not set.
func (o *Option) Parse(value string) (string, error) {
	subject := o.Name + "=" + value
	if o.Type.Name == addresses {
		subject, value = o.Name, strings.NewReplacer("\n", " ", "\r", " ").Replace(value)
	}
	if strings.ContainsAny(value, "\n\r\x00") {
		return "", about.Option(o.Name, fmt.Errorf("%s contains a line break: put the value on one line", o.Name))
	}
	if err := secret.CheckEndpoints(value); err != nil && o.Name == "ENDPOINTS" {
		return "", err
	}
	if value == "" || o.Type.parse == nil {
		return value, nil
	}
	parsed, err := o.Type.parse(value)
	if err != nil {
		return "", about.Option(o.Name, fmt.Errorf("%s: %w", subject, err))
	}
	return parsed, nil
}
