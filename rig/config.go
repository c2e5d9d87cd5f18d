package rig

import (
	"context"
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

// uses reports whether the template has the placeholder {name} outside its comments.
func (t template) uses(name string) bool {
	return regexp.MustCompile(`(^|[^$\\])\{` + regexp.QuoteMeta(name) + `\}`).MatchString(launch.TrailingCommentRE.ReplaceAllString(t.active(), "$1"))
}

// variables returns the options and make variables that the template's placeholders name.
func (t template) variables() (names []string) {
	for _, m := range configOptionRE.FindAllStringSubmatch(t.active(), -1) {
		escaped := m[0][0] != '{'
		if !escaped && !slices.Contains(names, m[1]) {
			names = append(names, m[1])
		}
	}
	return names
}

// configFile finds SERVER_CONFIG, or returns "" if the servers get none. A relative path counts from
// where it was written, and if it is not there from the product's folder, which has the samples.
func (d *described) configFile() string {
	if !d.desc.TakesConfig() {
		return ""
	}
	v, _ := option.Var{Name: option.SERVER_CONFIG.String(), Value: strings.TrimSpace(d.desc.Config.File)}.For(d.name)
	if v.Value == "" || filepath.IsAbs(v.Value) {
		return v.Value
	}
	from := option.Workdir()
	switch d.options.Get(option.SERVER_CONFIG).Origin.Source {
	case option.ProductMakefile:
		from = d.folder
	case option.EnvFile:
		from = d.workspace.Root
	}
	if !osfile.Exists(filepath.Join(from, v.Value)) && osfile.Exists(filepath.Join(d.folder, v.Value)) {
		from = d.folder
	}
	return filepath.Join(from, v.Value)
}

// readTemplate reads SERVER_CONFIG if the servers get it. The first text that it reads is kept,
// so a command calls it only when it has to: a build may still write the file.
func (d *described) readTemplate() (template, error) {
	if !d.desc.TakesConfig() {
		return template{}, nil
	}
	file := d.configFile()
	if file == "" {
		return template{}, exit.Usagef("SERVER_CMD of %s has {config}, but no file is named: add SERVER_CONFIG ?= FILE to its Makefile", d.name)
	}
	text, err := d.describer.templates.do(file, func() (string, error) {
		text, err := textfile.Read(file, 1<<20)
		if failed, ok := errors.AsType[*fs.PathError](err); ok {
			err = failed.Err
		} else if len(text) > maxConfigBytes {
			err = errors.New("not a text of at most 512 KiB")
		}
		return string(text), err
	})
	if err != nil {
		return template{}, option.About(option.SERVER_CONFIG, exit.Usagef("SERVER_CONFIG: %s: %v: name the servers' configuration file", file, err))
	}
	return template{file, text}, nil
}

// template is readTemplate for callers that leave its error to the start of the nodes.
func (d *described) template() template {
	t, _ := d.readTemplate()
	return t
}

// variableValues asks make for the values of options and variables. It omits those that are unset.
func (d *described) variableValues(ctx context.Context, names []string) (map[string]string, error) {
	if names == nil {
		return nil, nil
	}
	asked, err := d.with(ctx, "rig_asked="+strings.Join(names, " "))
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, v := range d.line.canonical { // make does not get them all
		if slices.Contains(names, v.Name) {
			values[v.Name] = v.Value
		}
	}
	for _, v := range asked.desc.Asked {
		values[v.Name] = strings.TrimSpace(v.Value)
	}
	return values, nil
}
