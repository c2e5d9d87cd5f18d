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

// learnSecrets has this process, and the programs that it runs, mask the product's secrets. It
// also returns them, and the other values that the servers get. config has the values of
// SERVER_CONFIG's placeholders, if make was asked for them.
func (c *call) learnSecrets(config map[string]string) (secrets, given []string) {
	text := ""
	if c.desc.TakesConfig() {
		text = regularFile(c.configFile()) // not c.template, which would keep a file that the build may yet change
	}
	var makefiles []string
	for _, f := range makefile.Own(c.Folder) {
		makefiles = append(makefiles, f.Text)
	}
	assigned := makefile.Parse(strings.Join(makefiles, "\n")).Assignments()
	variables := c.ownVariables(assigned, text)
	text = configOptionRE.ReplaceAllStringFunc(text, func(placeholder string) string {
		if placeholder[0] != '{' {
			return placeholder
		}
		name := strings.Trim(placeholder, "{}")
		return cmp.Or(config[name], variables[name], "\x00")
	})
	// The working directory's variable looks like that of a password.
	server := slices.DeleteFunc(slices.Clone(c.desc.Server.Command), func(word string) bool { return strings.HasPrefix(word, describe.WorkdirPrefix) })
	env, _ := splitCommand(server)
	described, _ := httpapi.SplitArgs(c.desc.Client.Flags)
	given = c.givenValues(server, text, described)
	secret.LearnGiven(given...)
	text += "\n" + strings.Join(env, "\n")
	values := slices.Concat(httpapi.Secrets(described), secret.OfArgs(server...), secret.OfConfig(nodeValueRE.ReplaceAllString(text, "\x00")))
	if file, _ := option.LOGIN.Row().Parse(c.options.Text(option.LOGIN)); file != "" {
		values = append(values, secret.OfLogin(regularFile(c.fromRoot(file)))...)
	}
	values = slices.DeleteFunc(values, func(v string) bool { return v == c.Name })
	secret.Learn(values...)

	whole := strings.Join(values, "\n")
	for name, value := range variables {
		inSecret := slices.Contains(values, value) || len(value) > 3 && !secret.Plain(value) && strings.Contains(whole, value)
		if value != c.Name && inSecret && secret.LearnVariable(name, value) {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return slices.Compact(values), given
}

// givenValues returns the values of the user's own that reach the servers, in any place and under any name.
func (c *call) givenValues(server []string, config string, described map[string]string) []string {
	if c.builtIn() { // its flags are the product's, whose names show what they hold
		server = c.desc.Server.Env
	}
	values := secret.ConfigValues(config)
	for _, word := range server {
		if !strings.HasPrefix(word, c.Root+"/") && !strings.HasPrefix(word, c.Folder+"/") {
			values = append(values, secret.Values(strings.ReplaceAll(word, c.desc.Server.Data, ""))...)
		}
	}
	for name, text := range described {
		if sentRE.MatchString(name) {
			values = append(values, secret.RequestValues(text)...)
		}
	}
	slices.Sort(values)
	return slices.DeleteFunc(slices.Compact(values), func(v string) bool { return v == c.Name })
}

// learnSecretsOnce precedes every use of a description.
func (c *call) learnSecretsOnce() {
	_, _ = c.once("secrets\x00"+strings.Join(option.Strings(c.vars), "\x00"), func() (string, error) {
		c.learnSecrets(nil)
		return "", nil
	})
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

// ownVariables returns the variables that are set for the Makefile or the configuration, except raftrig's options.
func (c *call) ownVariables(assigned map[string]string, config string) map[string]string {
	variables := map[string]string{}
	names := slices.Clone(c.uses)
	for _, m := range configOptionRE.FindAllStringSubmatch(config, -1) {
		names = append(names, m[1])
	}
	for _, name := range names {
		if variables[name] = c.options.From(option.Environment).Text(option.Named(name)); variables[name] == "" && !strings.Contains(assigned[name], "$") {
			variables[name] = assigned[name]
		}
	}
	for _, v := range c.options.Written(option.EnvFile, option.PrivateFleet, option.CommandLine) {
		variables[v.Name] = v.Value
	}
	maps.DeleteFunc(variables, func(name, value string) bool { return value == "" || option.Lookup(name) != nil })
	return variables
}
