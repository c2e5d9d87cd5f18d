package rig

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/option"
	"raftrig/internal/text/makefile"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/textfile"
	"raftrig/rig/internal/describe"
)

var (
	// nodeValueRE matches the placeholders whose values only a node's host knows.
	nodeValueRE = regexp.MustCompile(`\{(id|addr|data|dir|memory|root|home)(:\d+)?\}`)
	// sentRE matches the variables of a description that are requests or commands.
	sentRE = regexp.MustCompile(`^(HTTP_(WRITE|READ\..*|SETUP|INIT|JOIN|STATUS)|\w+_CMD)$`)
)

// unknownValue stands for a placeholder in a text that is searched for secrets.
const unknownValue = "\x00"

// secretFinder looks for passwords and keys in what a product's servers and client are given.
type secretFinder struct {
	product identity
	options option.Set
	server  describe.Server
	// http has the variables that describe an HTTP server.
	http map[string]string
	// config is the text of SERVER_CONFIG.
	config string
}

func newSecretFinder(d *described) secretFinder {
	http, _ := httpapi.SplitArgs(d.desc.Client.Flags)
	// Not d.template, which would keep a file that the build may yet change.
	return secretFinder{product: d.identity, options: d.options, server: d.desc.Server, http: http, config: regularFile(d.configFile())}
}

// learn has this process, and the programs that it runs, mask the secrets. It also returns them,
// and the user's other values that the servers get. placeholders has the values of SERVER_CONFIG's
// placeholders, if make was asked for them.
func (f secretFinder) learn(placeholders map[string]string) (secrets, given []string) {
	variables := f.ownVariables()
	config := configOptionRE.ReplaceAllStringFunc(f.config, func(placeholder string) string {
		if placeholder[0] != '{' { // it is escaped
			return placeholder
		}
		name := strings.Trim(placeholder, "{}")
		return cmp.Or(placeholders[name], variables[name], unknownValue)
	})
	// The working directory's variable looks like that of a password.
	command := slices.DeleteFunc(slices.Clone(f.server.Command), func(word string) bool { return strings.HasPrefix(word, describe.WorkdirPrefix) })
	given = f.givenValues(command, config)
	secret.LearnGiven(given...)

	env, _ := splitCommand(command)
	settings := nodeValueRE.ReplaceAllString(config+"\n"+strings.Join(env, "\n"), unknownValue)
	secrets = slices.Concat(httpapi.Secrets(f.http), secret.OfArgs(command...), secret.OfConfig(settings))
	if file, _ := option.LOGIN.Row().Parse(f.options.Text(option.LOGIN)); file != "" {
		secrets = append(secrets, secret.OfLogin(regularFile(f.product.fromRoot(file)))...)
	}
	secrets = slices.DeleteFunc(secrets, func(v string) bool { return v == f.product.name })
	secret.Learn(secrets...)

	// A variable that supplies a secret, or a part of one, is secret too.
	all := strings.Join(secrets, "\n")
	for name, value := range variables {
		inSecret := slices.Contains(secrets, value) || len(value) > 3 && !secret.Plain(value) && strings.Contains(all, value)
		if value != f.product.name && inSecret && secret.LearnVariable(name, value) {
			secrets = append(secrets, value)
		}
	}
	slices.Sort(secrets)
	return slices.Compact(secrets), given
}

// givenValues returns the values of the user's own that reach the servers, in any place and under any name.
func (f secretFinder) givenValues(command []string, config string) []string {
	if f.product.builtIn() { // its flags are the product's, whose names show what they hold
		command = f.server.Env
	}
	values := secret.ConfigValues(config)
	for _, word := range command {
		if !strings.HasPrefix(word, f.product.workspace.Root+"/") && !strings.HasPrefix(word, f.product.folder+"/") {
			values = append(values, secret.Values(strings.ReplaceAll(word, f.server.Data, ""))...)
		}
	}
	for name, text := range f.http {
		if sentRE.MatchString(name) {
			values = append(values, secret.RequestValues(text)...)
		}
	}
	slices.Sort(values)
	return slices.DeleteFunc(slices.Compact(values), func(v string) bool { return v == f.product.name })
}

// ownVariables returns the variables that are set for the Makefile or the configuration, except raftrig's options.
func (f secretFinder) ownVariables() map[string]string {
	var makefiles []string
	for _, file := range makefile.Own(f.product.folder) {
		makefiles = append(makefiles, file.Text)
	}
	assigned := makefile.Parse(strings.Join(makefiles, "\n")).Assignments()
	names := slices.Clone(f.product.uses)
	for _, m := range configOptionRE.FindAllStringSubmatch(f.config, -1) {
		names = append(names, m[1])
	}
	variables := map[string]string{}
	for _, name := range names {
		value := f.options.From(option.Environment).Text(option.Named(name))
		if value == "" && !strings.Contains(assigned[name], "$") { // only make can expand the others
			value = assigned[name]
		}
		variables[name] = value
	}
	for _, v := range f.options.Written(option.EnvFile, option.PrivateFleet, option.CommandLine) {
		variables[v.Name] = v.Value
	}
	maps.DeleteFunc(variables, func(name, value string) bool { return value == "" || option.Lookup(name) != nil })
	return variables
}

// regularFile returns "" for a file that cannot be read, which its user reports, and for a pipe,
// which can be read only once.
func regularFile(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, _ := textfile.Read(path, 1<<20)
	return string(text)
}
