package rig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/fault/liveness"
	launch "raftrig/internal/host/started"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/secret"
	"raftrig/record"
	"raftrig/rig/internal/describe"
)

// setupWriter fills in the launch.Setup of one start: what each host requires besides the servers'
// command, and what the client cannot learn from a server that was not written for raftrig.
type setupWriter struct {
	product identity
	desc    *describe.Description
	options option.Set

	setup    launch.Setup
	warnings []string
}

// newSetup returns nil for servers that describe themselves and need no environment. The warnings
// are valid even with an error.
func newSetup(ctx context.Context, d *described, config template, data nodeData) (_ *launch.Setup, warnings []string, err error) {
	builtIn := d.builtIn()
	selfDescribing := builtIn && !d.desc.Unmodified() && d.desc.Server.Ignored == nil
	if selfDescribing && d.desc.Server.Env == nil {
		return nil, nil, nil
	}
	values, err := d.variableValues(ctx, config.variables()) // fleet reports those that are missing
	if err != nil {
		return nil, nil, err
	}
	w := setupWriter{product: d.identity, desc: d.desc, options: d.options, setup: launch.Setup{
		File: config.file, Template: config.text, Options: values, Data: data.managed, Port: d.desc.Server.Port,
		ServesPort: d.desc.HTTP || builtIn && !selfDescribing, OnlyEnv: selfDescribing, Settings: map[string]string{},
	}}
	w.setup.Secrets, w.setup.Given = newSecretFinder(d).learn(values)
	w.declareConfig()
	if builtIn {
		w.declareEnvironment()
		return &w.setup, nil, nil
	}
	w.setup.Durable = d.desc.Server.Durability
	w.setup.Program = w.programHash()
	w.setup.Command = w.commandSettings(newServerOptions(ctx, d))
	w.declareElections()
	err = w.check()
	return &w.setup, w.warnings, err
}

// check refuses wrong declarations of an unmodified server. The Makefile of any other may have
// its own meaning for those variables, and only gets a warning.
func (w *setupWriter) check() error {
	if mistake := cmp.Or(w.desc.Invalid, w.checkConfigUsed()); mistake != nil {
		if w.desc.Unmodified() {
			return mistake
		}
		w.warnings = append(w.warnings, mistake.Error())
	}
	if w.desc.HTTP && w.setup.Durable != record.Memory && w.setup.Data == "" {
		return exit.Usagef("%s is not told its data folder, so it could start on old or shared data: put $(data) in SERVER_CMD, or {data} in SERVER_CONFIG, SERVER_ENV.NAME or SERVER_WORKDIR", w.product.name)
	}
	return nil
}

func (w *setupWriter) checkConfigUsed() error {
	variable, file := option.SERVER_CONFIG.String(), w.desc.Config.File
	first := slices.Index(w.product.uses, variable)
	if file == "" || first < 0 || w.desc.TakesConfig() {
		return nil
	}
	// The first mention assigns the variable, and a further one reads it.
	usedOtherwise := w.desc.Server.Mentions(file) || slices.Contains(w.product.uses[first+1:], variable)
	if usedOtherwise && !w.desc.Unmodified() {
		return nil
	}
	return exit.Usagef("%s sets SERVER_CONFIG, but its servers do not get the file: pass {config} in SERVER_CMD", w.product.name)
}

// declareElections passes on what the liveness check requires.
func (w *setupWriter) declareElections() {
	server, user := w.desc.Server, userOptions(w.options)
	// The Makefile's timeout is that of its own configuration file.
	outdated := w.setup.File != "" && user.Has(option.SERVER_CONFIG) && !user.Has(option.Named("SERVER_ELECTION_TIMEOUT"))
	switch {
	case server.ElectionTimeout == 0:
	case outdated:
		w.warnings = append(w.warnings, "the election timeout of "+w.product.name+" is unknown with another SERVER_CONFIG: also give SERVER_ELECTION_TIMEOUT")
	default:
		w.setup.Settings[record.ElectionTimeout] = server.ElectionTimeout.String()
	}
	if server.PreVote != nil {
		w.setup.Settings[liveness.PreVote] = strconv.FormatBool(*server.PreVote)
	}
}

// declareConfig identifies the template with its options, and names the entries that the Makefile asks for.
func (w *setupWriter) declareConfig() {
	s := &w.setup
	if s.File == "" {
		return
	}
	s.Settings[launch.ConfigHash] = hashOf(secret.Filter{}.Hide(s.Template))
	var options []string
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		if !strings.HasSuffix("_"+name, "_PORT") { // runs on other ports are comparable
			options = append(options, name+"="+secret.Filter{}.Setting(name, s.Options[name]))
		}
	}
	if options != nil {
		s.Settings["config-options-hash"] = hashOf(options...)
	}
	s.Folders, s.Entries = w.desc.Config.Folders, w.desc.Config.Entries
}

// declareEnvironment puts SERVER_ENV into the identity of a built-in product, whose command has no hash there.
func (w *setupWriter) declareEnvironment() {
	for _, word := range w.desc.Server.Env {
		v, _ := option.ParseVar(strings.TrimSpace(word))
		if name, ok := strings.CutPrefix(v.Name, option.ServerEnv); ok && v.Value != "" {
			w.setup.Settings[name] = secret.Opaque(name, v.Value)
		}
	}
}

// commandSettings tell commands apart, whatever their folders, their PORT and the name of their program.
func (w *setupWriter) commandSettings(reach serverOptions) map[string]string {
	server, workspace := w.desc.Server, w.product.workspace
	text := strings.Join(secret.Filter{}.Args(server.Command), "\x00")
	for _, place := range []string{server.Program, server.Data, workspace.Bin(""), w.product.folder, workspace.Root} {
		text = strings.ReplaceAll(text, place, "/")
	}
	text = regexp.MustCompile(`\b`+regexp.QuoteMeta(server.PortText)+`\b`).ReplaceAllString(text, "")
	settings := map[string]string{"command-hash": hashOf(text)}
	flags := w.options.Text(option.SERVER_FLAGS)
	if flags != "" && secret.Plain(flags) && !secret.Possible(flags) && !reach.ignores(option.SERVER_FLAGS.String()) {
		settings["flags"] = flags
	}
	return settings
}

// programHash covers the files that the nodes get, or else a program that is installed on this
// host, if they run here. It is empty if the program is unknown.
func (w *setupWriter) programHash() string {
	server := w.desc.Server
	files := slices.DeleteFunc(slices.Clone(server.Files), func(file string) bool { return file == w.product.workspace.Bin("fleet") })
	if server.Mentions(server.Program) && !slices.Contains(files, server.Program) {
		files = append(files, server.Program)
	}
	if _, argv := splitCommand(server.Command); len(files) == 0 && len(argv) > 0 && !overSSH(w.options) {
		if file, err := exec.LookPath(argv[0]); err == nil {
			files = []string{file}
		}
	}
	if len(files) == 0 {
		return ""
	}
	sum := sha256.New()
	for _, file := range files {
		f, err := os.Open(w.product.fromRoot(file))
		if err == nil {
			_, err = io.Copy(sum, f)
			f.Close()
		}
		if err != nil {
			return ""
		}
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// hashOf identifies texts that may hold a secret. The inner hash is what older records have.
func hashOf(texts ...string) string {
	return secret.Digest(fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(texts, "\x00")))))
}
