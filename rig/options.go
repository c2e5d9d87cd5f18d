package rig

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"raftrig/internal/option"
)

// loaded is what the copies of a Workspace have read.
type loaded struct {
	sync.Mutex
	stored option.Stored
	err    error
	// byProduct is nil until the files have been read. A plan asks for its options at every step.
	byProduct map[string]productOptions
}

// productOptions is the result of option.Stored.For.
type productOptions struct {
	options  option.Set
	warnings []string
	err      error
}

// Stored returns a product's options from .env and the environment, which are read only once.
func (w Workspace) Stored(p option.Product) (options option.Set, warnings []string, err error) {
	l := cmp.Or(w.loaded, new(loaded))
	l.Lock()
	defer l.Unlock()
	if l.byProduct == nil {
		l.stored, l.err = option.Read(w.EnvFiles()...)
		l.byProduct = map[string]productOptions{}
	}
	key := fmt.Sprint(p)
	o, known := l.byProduct[key]
	if !known {
		o.options, o.warnings, o.err = l.stored.For(p)
		l.byProduct[key] = o
	}
	if err = cmp.Or(l.err, o.err); err != nil {
		return o.options, nil, UsageError{Err: err}
	}
	return o.options, slices.Clone(o.warnings), nil
}

// Reload has the workspace and its products read .env again, after a command has written it.
func (w Workspace) Reload() {
	if l := w.loaded; l != nil {
		l.Lock()
		defer l.Unlock()
		l.byProduct = nil
	}
}

// Options returns the product's options from its command line, .env and the environment.
func (p *Product) Options() option.Set {
	stored, _, _ := p.Stored(p.identity().forOptions()) // every command of the product fails with that error
	return stored.Add(option.CommandLine, p.line.canonical...)
}
