package rig

import (
	"errors"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	launch "raftrig/internal/host/started"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/textfile"
)

// maxConfigBytes leaves room for a template, as JSON, in a request to a host.
const maxConfigBytes = 512 << 10

// template is the file that SERVER_CONFIG names. It is zero if there is none.
type template struct{ file, text string }

var configOptionRE = regexp.MustCompile(`[$\\]?\{([A-Z][A-Z0-9_]*)\}`)

// active is the text without its lines of comments.
func (t template) active() string { return launch.CommentRE.ReplaceAllString(t.text, "") }

func (t template) uses(name string) bool {
	return regexp.MustCompile(`(^|[^$\\])\{` + regexp.QuoteMeta(name) + `\}`).MatchString(launch.TrailingCommentRE.ReplaceAllString(t.active(), "$1"))
}

// configFile finds SERVER_CONFIG. A relative path counts from where it was written, and if it is
// not there from the product's folder, which has the samples.
func (c *call) configFile() string {
	v, _ := option.Var{Name: option.SERVER_CONFIG.String(), Value: strings.TrimSpace(c.desc.Config.File)}.For(c.Name)
	if v.Value == "" || filepath.IsAbs(v.Value) {
		return v.Value
	}
	from := option.Workdir()
	switch c.options.Get(option.SERVER_CONFIG).Origin.Source {
	case option.ProductMakefile:
		from = c.Folder
	case option.EnvFile:
		from = c.Root
	}
	if !osfile.Exists(filepath.Join(from, v.Value)) && osfile.Exists(filepath.Join(c.Folder, v.Value)) {
		from = c.Folder
	}
	return filepath.Join(from, v.Value)
}

// template reads SERVER_CONFIG if the servers get it. It does so once, so that all clusters of a plan are alike.
func (c *call) template() (template, error) {
	if !c.desc.TakesConfig() {
		return template{}, nil
	}
	file := c.configFile()
	if file == "" {
		return template{}, exit.Usagef("SERVER_CMD of %s has {config}, but no file is named: add SERVER_CONFIG ?= FILE to its Makefile", c.Name)
	}
	text, err := c.once("config\x00"+file, func() (string, error) {
		text, err := textfile.Read(file, 1<<20)
		if failed, ok := errors.AsType[*fs.PathError](err); ok {
			err = failed.Err
		} else if len(text) > maxConfigBytes {
			err = errors.New("not a text of at most 512 KiB")
		}
		return string(text), err
	})
	if err != nil {
		return template{}, exit.Usagef("SERVER_CONFIG: %s: %v: name the servers' configuration file", file, err)
	}
	return template{file, text}, nil
}

// optionsIn returns the values of the options and make variables that a template names. fleet
// reports those that are missing.
func (c *call) optionsIn(t template) (map[string]string, error) {
	var names []string
	for _, m := range configOptionRE.FindAllStringSubmatch(t.active(), -1) {
		if m[0][0] == '{' && !slices.Contains(names, m[1]) {
			names = append(names, m[1])
		}
	}
	if names == nil {
		return nil, nil
	}
	p, err := c.With("rig_asked=" + strings.Join(names, " "))
	if err != nil {
		return nil, err
	}
	d, err := p.describe(c.ctx)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, v := range c.vars { // make does not get them all
		if slices.Contains(names, v.Name) {
			values[v.Name] = v.Value
		}
	}
	for _, v := range d.desc.Asked {
		values[v.Name] = strings.TrimSpace(v.Value)
	}
	return values, nil
}

// replacedByConfig lists the options that reach the servers only through a placeholder which their file lacks.
func (c *call) replacedByConfig() (names []string) {
	t, _ := c.template() // a start reports it
	for _, placeholders := range c.desc.Config.Replaces {
		if !slices.ContainsFunc(placeholders, t.uses) {
			names = append(names, placeholders[0])
		}
	}
	return names
}
