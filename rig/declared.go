package rig

import (
	"cmp"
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
)

// setup returns what a start requires beside the command, or nil for servers that describe themselves.
func (c *call) setup() (*launch.Setup, error) {
	if err := cmp.Or(c.checkCommand(), c.checkDescription()); err != nil {
		return nil, err
	}
	builtIn := c.builtIn()
	usual := builtIn && !c.desc.Unmodified() && c.desc.Server.Ignored == nil
	if usual && c.desc.Server.Env == nil {
		return nil, nil
	}
	t, err := c.template()
	if err != nil {
		return nil, err
	}
	s := &launch.Setup{File: t.file, Template: t.text, Data: c.managedData(), ServesPort: c.desc.HTTP || builtIn && !usual}
	s.OnlyEnv = usual
	s.Port = c.desc.Server.Port
	if s.Options, err = c.optionsIn(t); err != nil {
		return nil, err
	}
	s.Secrets, s.Given = c.learnSecrets(s.Options)
	if c.declareConfig(s, t); builtIn {
		c.declareEnvironment(s)
		return s, nil
	}
	s.Durable, s.Program, s.Command = c.desc.Server.Durability, c.programHash(), c.commandSettings()
	c.declareElections(s)
	if err := cmp.Or(c.desc.Invalid, c.checkConfigUsed()); err != nil && c.desc.Unmodified() {
		return nil, err
	} else if err != nil {
		c.note("warning: %v", err)
	}
	if c.desc.HTTP && s.Durable != record.Memory && s.Data == "" {
		return nil, exit.Usagef("%s is not told its data folder, so it could start on old or shared data: put $(data) in SERVER_CMD, or {data} in SERVER_CONFIG, SERVER_ENV.NAME or SERVER_WORKDIR", c.Name)
	}
	return s, nil
}

func (c *call) checkConfigUsed() error {
	file, named := c.desc.Config.File, slices.Index(c.uses, option.SERVER_CONFIG.String())
	ownUse := c.desc.Server.Mentions(file) || slices.Contains(c.uses[named+1:], option.SERVER_CONFIG.String())
	if file == "" || named < 0 || c.desc.TakesConfig() || ownUse && !c.desc.Unmodified() {
		return nil
	}
	return exit.Usagef("%s sets SERVER_CONFIG, but its servers do not get the file: pass {config} in SERVER_CMD", c.Name)
}

func (c *call) declareElections(s *launch.Setup) {
	if timeout := c.desc.Server.ElectionTimeout; timeout > 0 {
		if s.File == "" || !c.byUser().Has(option.SERVER_CONFIG) || c.byUser().Has(option.Named("SERVER_ELECTION_TIMEOUT")) {
			s.Settings[record.ElectionTimeout] = timeout.String()
		} else {
			c.note("warning: the election timeout of %s is unknown with another SERVER_CONFIG: also give SERVER_ELECTION_TIMEOUT", c.Name)
		}
	}
	if on := c.desc.Server.PreVote; on != nil {
		s.Settings[liveness.PreVote] = strconv.FormatBool(*on)
	}
}

// declareConfig identifies a template with its options, and names the entries that the Makefile asks for.
func (c *call) declareConfig(s *launch.Setup, t template) {
	s.Settings = map[string]string{}
	if t.file == "" {
		return
	}
	s.Settings[launch.ConfigHash] = hashOf(secret.Filter{}.Hide(t.text))
	var options []string
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		if !strings.HasSuffix("_"+name, "_PORT") {
			options = append(options, name+"="+secret.Filter{}.Setting(name, s.Options[name]))
		}
	}
	if options != nil {
		s.Settings["config-options-hash"] = hashOf(options...)
	}
	s.Folders, s.Entries = c.desc.Config.Folders, c.desc.Config.Entries
}

// declareEnvironment puts SERVER_ENV into the identity of a built-in product, whose command has no hash there.
func (c *call) declareEnvironment(s *launch.Setup) {
	for _, word := range c.desc.Server.Env {
		if v, ok := option.ParseVar(strings.TrimSpace(word)); ok && v.Value != "" && strings.HasPrefix(v.Name, option.ServerEnv) {
			name := strings.TrimPrefix(v.Name, option.ServerEnv)
			s.Settings[name] = secret.Opaque(name, v.Value)
		}
	}
}

// hashOf identifies texts that may hold a secret. The inner hash is what older records have.
func hashOf(texts ...string) string {
	return secret.Digest(fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(texts, "\x00")))))
}

// commandSettings tell commands apart, whatever their folders, their PORT and the name of their program.
func (c *call) commandSettings() map[string]string {
	text := strings.Join(secret.Filter{}.Args(c.desc.Server.Command), "\x00")
	for _, place := range []string{c.desc.Server.Program, c.desc.Server.Data, c.Bin(""), c.Folder, c.Root} {
		text = strings.ReplaceAll(text, place, "/")
	}
	text = regexp.MustCompile(`\b`+regexp.QuoteMeta(c.desc.Server.PortText)+`\b`).ReplaceAllString(text, "")
	settings := map[string]string{"command-hash": hashOf(text)}
	if flags := c.options.Text(option.SERVER_FLAGS); flags != "" && secret.Plain(flags) && !secret.Possible(flags) && !c.ignores(option.SERVER_FLAGS.String()) {
		settings["flags"] = flags
	}
	return settings
}

// programHash covers the files that the nodes get, or else a program that is installed on this
// host, if they run here. It is empty if the program is unknown.
func (c *call) programHash() string {
	files := slices.DeleteFunc(slices.Clone(c.desc.Server.Files), func(file string) bool { return file == c.Bin("fleet") })
	if program := c.desc.Server.Program; c.desc.Server.Mentions(program) && !slices.Contains(files, program) {
		files = append(files, program)
	}
	if _, server := splitCommand(c.desc.Server.Command); len(files) == 0 && len(server) > 0 && !c.overSSH() {
		if file, err := exec.LookPath(server[0]); err == nil {
			files = []string{file}
		}
	}
	if len(files) == 0 {
		return ""
	}
	sum := sha256.New()
	for _, file := range files {
		f, err := os.Open(c.fromRoot(file))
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
