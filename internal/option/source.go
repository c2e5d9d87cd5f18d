package option

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// Source is a place where options are set.
type Source int

// The sources, from the weakest to the strongest.
const (
	Unset Source = iota
	Environment
	EnvFile
	// PrivateFleet is the inventory of a command that has a fleet to itself.
	PrivateFleet
	// ProductMakefile has what make reports. Make has read .env by then, which overrides all that a
	// Makefile sets before it includes common.mk.
	ProductMakefile
	// CommandLine also has what a calling program or a plan sets.
	CommandLine
)

// Origin is where a value was set.
type Origin struct {
	Source Source
	// Line is that of .env.
	Line int
}

func (o Origin) String() string {
	if o.Source == EnvFile {
		return fmt.Sprint(".env:", o.Line)
	}
	return map[Source]string{Environment: "the environment", PrivateFleet: "the private fleet", ProductMakefile: "the Makefile", CommandLine: "the command line"}[o.Source]
}

// From says where commands read an option.
type From struct {
	// Order has the sources, the strongest first.
	Order []Source
	// Commands is nil for all.
	Commands []string
}

var usualOrder = []Source{CommandLine, ProductMakefile, PrivateFleet, EnvFile, Environment}

func lineOnly(commands ...string) []From { return []From{{[]Source{CommandLine}, commands}} }

func lineOnlyExcept(commands ...string) []From {
	return append([]From{{usualOrder, commands}}, lineOnly()...)
}

// notEnvironment is for names that environments use for something else.
func notEnvironment(commands ...string) []From {
	return []From{{[]Source{CommandLine, EnvFile}, commands}}
}

// SourcesFor returns where a command reads the option, the strongest source first.
func (o *Option) SourcesFor(command string) []Source {
	for _, from := range o.From {
		if from.Commands == nil || slices.Contains(from.Commands, command) {
			return from.Order
		}
	}
	return usualOrder
}

// Read returns the options of the environment and of the files: .env, and then a private fleet's
// inventory. Keys that the table lacks are the user's own; those that resemble an option produce a
// warning. Another application's file sets only the product's own variables. With an error, the set
// has the sources before the bad file.
func Read(p Product, files ...string) (s Set, warnings []string, err error) {
	s.product = p
	var environment []Var
	for _, entry := range os.Environ() {
		if v, _ := ParseVar(entry); v.Value != "" && !isHostName(v) {
			environment = append(environment, v)
		}
	}
	s = s.Add(Environment, environment...)
	for i, path := range files {
		f, err := openEnv(path, p.Uses...)
		if err != nil {
			return s, nil, err
		}
		values, notes, err := f.read(p.Uses)
		if err != nil {
			return s, nil, err
		}
		s, warnings = s.replace([]Source{EnvFile, PrivateFleet}[i], values), append(warnings, notes...)
	}
	return s, warnings, nil
}

// isHostName recognizes the NAME that WSL exports, which is not meant for a plan or a run.
func isHostName(v Var) bool {
	if v.Name != NAME.name {
		return false
	}
	host, _ := os.Hostname()
	short, _, _ := strings.Cut(host, ".")
	return strings.EqualFold(v.Value, host) || strings.EqualFold(v.Value, short)
}
