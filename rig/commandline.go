package rig

import (
	"os"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// commandLine has the options that the caller of this package has set. They override those of
// .env, the environment and the Makefile.
type commandLine struct {
	// written has them as they were given, and canonical with the names and values that programs get.
	written, canonical []option.Var
	// automatic are those that a command has chosen instead of its user, as NAME=value.
	automatic []string
}

// with returns the line with further options, which override its own.
func (l commandLine) with(product option.Product, options ...string) (commandLine, error) {
	l.written = slices.Clone(l.written)
	for _, text := range options {
		v, ok := option.ParseVar(text)
		if !ok {
			return commandLine{}, exit.Usagef("%q: expected NAME=value", text)
		}
		l.written = append(slices.DeleteFunc(l.written, func(old option.Var) bool { return old.Name == v.Name }), v)
	}
	var err error
	if l.canonical, err = option.Canonical(product, l.written); err != nil {
		return commandLine{}, UsageError{Err: err}
	}
	return l, nil
}

// withAutomatic is with for options that a command has chosen.
func (l commandLine) withAutomatic(product option.Product, options ...string) (commandLine, error) {
	l.automatic = slices.Concat(l.automatic, options)
	return l.with(product, options...)
}

// isAutomatic reports whether this command, or one that runs it, has chosen an option's value.
func (l commandLine) isAutomatic(v option.Var) bool {
	return slices.Contains(l.automatic, v.String()) || slices.Contains(inheritedAutomatic(), v.String())
}

// ownEnv passes the automatic options to the programs that a command runs, one per line.
const ownEnv = "RAFTRIG_OWN_OPTIONS"

// OwnEnv returns the variable that tells another raftrig which of its options are those of [Product.WithOwn].
func OwnEnv(options ...string) string {
	return ownEnv + "=" + strings.Join(slices.Concat(inheritedAutomatic(), options), "\n")
}

func inheritedAutomatic() []string {
	return strings.FieldsFunc(os.Getenv(ownEnv), func(r rune) bool { return r == '\n' })
}

// typedOptions returns the options of the command line alone.
func typedOptions(options option.Set) option.Set { return options.From(option.CommandLine) }

// userOptions returns the options without the Makefile's defaults.
func userOptions(options option.Set) option.Set {
	return options.From(option.CommandLine, option.PrivateFleet, option.EnvFile, option.Environment)
}

// existingCluster reports whether the options name a cluster that is not raftrig's, which requires no server.
func existingCluster(options option.Set) bool { return options.Has(option.ENDPOINTS) }

// overSSH reports whether the nodes and the client are on other hosts.
func overSSH(options option.Set) bool { return options.Text(option.TRANSPORT) == "ssh" }
