package option

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/text/envfile"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/makefile"
)

// The working directory of an installed raftrig may hold the .env of another application.
// The file is raftrig's if it has a comment that starts with "# raftrig", is in a checkout or a
// product's folder, or sets an option that only raftrig has. Otherwise, an unknown key makes raftrig
// ignore it. env, deploy and node-rtt refuse to rewrite a file of which anything is ignored.
var (
	// sharedName matches the options whose names other applications also use.
	sharedName = lazyre.New(`^(\w*PORT|AWS_\w*|TF_\w*|SSH_\w*|JAVA\w*|CARGO\w*|[ABN]|MS|TO|` + strings.Join(strings.Fields(`
		BIN CACERT CACHE CERT CLIENT CLIENTS CLUSTER CONFIG CONFIRM COUNT DATA DATA_DIR ARCHIVE_DIR DEPLOY_DIR ENDPOINTS FLAGS FORMAT FROM
		FRONTEND GOAL HEARTBEAT HOME KEY KEYS LOCK_TIMEOUT LOGIN LOGS MEMORY MODE NAME NODE NODES OUT PATH PREFIX PRIVATE PRODUCT PROFILE REMOTE_DIR ROOT SEED
		SERVER SHELL SITE SIZE STATE SYNC THREADS THRESHOLD TIMEOUT TRANSPORT TRY TTL VERSION COMMIT WAIT WORKERS`), "|") + `)$`)
	// ownSetting matches those of them whose value shows that they are meant for raftrig.
	ownSetting = lazyre.New(`(?i)^(RAFT_PORT=.*|MODE=(open|closed)|PROFILE=(stock|tuned)|TRANSPORT=(local|ssh)|FRONTEND=(native|common)|CLUSTER=[1357]|CLIENTS=[1-8]|` +
		`ENDPOINTS=.*:(2379|4222)\b.*|KEYS=\d[\d.,_]*[km]?)$`)
	// ownMark is the comment that declares a file raftrig's.
	ownMark = lazyre.New(`(?im)^[ \t]*#[ \t]*raftrig\b`)
)

// envFile is a .env file with the evidence of whose it is.
type envFile struct {
	path     string
	entries  []envfile.Entry
	problems []envfile.Problem
	// shared are its options that another application may have set, and unknown the keys
	// that are no options, misspelt options or variables of the product.
	shared, unknown []string
	// marked means that the file is declared raftrig's, and own that something shows it.
	marked, own bool
}

func openEnv(path string) (envFile, error) {
	f := envFile{path: path}
	if info, err := os.Stat(path); err == nil && info.IsDir() && filepath.Base(path) == ".env" {
		// A Python virtual environment.
		f.unknown, f.problems = []string{""}, []envfile.Problem{{Err: fmt.Errorf("%s is a directory", path)}}
		return f, nil
	}
	text, err := envfile.Text(path)
	if err != nil {
		return f, err
	}
	f.entries, f.problems = envfile.Scan(path, text)
	f.marked = filepath.Base(path) != ".env" || ownMark.MatchString(envfile.Without(text, func(string) bool { return true }))
	f.own = f.marked || makefile.In(filepath.Dir(path)).Includes("words.mk", "common.mk", "gateway.mk", "jvm-common.mk")
	return f, nil
}

// classified returns the file with the evidence of its keys, some of which the product's Makefile may use.
func (f envFile) classified(product Product) *envFile {
	f.unknown = slices.Clone(f.unknown)
	note := func(key, value string) {
		switch {
		case key == "":
		case lookupInFile(key, product) == nil:
			if !slices.Contains(product.Uses, key) && nearest(key) == "" {
				f.unknown = append(f.unknown, key)
			}
		case !sharedName.MatchString(key) || ownSetting.MatchString(key+"="+value):
			f.own = true
		case !slices.Contains(f.shared, key):
			f.shared = append(f.shared, key)
		}
	}
	for _, e := range f.entries {
		note(e.Key, e.Value)
	}
	for _, p := range f.problems {
		note(p.Key, "")
	}
	return &f
}

// foreign reports whether the file is taken to be another application's.
func (f *envFile) foreign() bool { return !f.own && len(f.unknown) > 0 }

// doubt warns of the options that are ignored, or applied although they may not be meant.
func (f *envFile) doubt() string {
	names := f.shared
	if f.own { // the hosts' keys are meant, as in a file that deploy has written
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { g := lookupInFile(name, Product{}).Group; return g == Fleet || g == EC2 })
	}
	switch {
	case len(names) == 0 || f.marked || f.own && len(f.unknown) == 0:
		return ""
	case f.foreign():
		return fmt.Sprintf(`%s: ignoring %s, because %s suggests another application's file: if it is raftrig's, add the line "# raftrig"`, f.path, listing.And(names), f.unknown[0])
	}
	return fmt.Sprintf(`%s: applying %s, which another application may have set: if the file is raftrig's, add the line "# raftrig"`, f.path, listing.And(names))
}

// read returns the variables for a product.
func (f *envFile) read(product Product) (vars []Value, warnings []string, err error) {
	foreign, uses := f.foreign(), product.Uses
	for _, p := range f.problems {
		o := lookupInFile(p.Key, product)
		switch {
		case o == nil && slices.Contains(uses, p.Key), !foreign && (o != nil || p.Key == ""):
			return nil, nil, p.Err
		case !foreign:
			warnings = append(warnings, p.Err.Error()+"; the line is ignored")
		}
	}
	for _, e := range f.entries {
		o := lookupInFile(e.Key, product)
		switch {
		case o != nil && o.LineOnly && !foreign && e.Key != RTT.name: // RTT also describes a fleet of namespaces
			if !slices.Contains(uses, e.Key) {
				warnings = append(warnings, fmt.Sprintf("%s:%d: %s counts only on the command line; the line is ignored", f.path, e.Line, e.Key))
			}
		case o != nil && o.Common() && !foreign:
			if _, err := o.Parse(e.Value); err != nil {
				return nil, nil, fmt.Errorf("%s:%d: %w", f.path, e.Line, err)
			}
		case o == nil && !foreign && nearest(e.Key) != "":
			warnings = append(warnings, fmt.Sprintf("%s:%d: %s is not an option: did you mean %s?", f.path, e.Line, e.Key, nearest(e.Key)))
		}
		if !foreign || o == nil && slices.Contains(uses, e.Key) {
			vars = append(vars, Value{Var: Var{e.Key, e.Value}, Origin: Origin{Source: EnvFile, Line: e.Line}})
		}
	}
	if doubt := f.doubt(); doubt != "" {
		warnings = append(warnings, doubt)
	}
	return replaceAliases(vars, product), warnings, nil
}

// ForeignEnv reports whether a .env file is another application's.
func ForeignEnv(path string) bool {
	f, err := openEnv(path)
	return err == nil && f.classified(Product{}).foreign()
}

// CheckEnvWritable refuses another application's file if raftrig ignores a part of it:
// with the fleet's keys added, the file would count as raftrig's.
func CheckEnvWritable(path string) error {
	file, err := openEnv(path)
	if f := file.classified(Product{}); err == nil && f.foreign() && len(f.shared)+len(f.problems) > 0 {
		return fmt.Errorf("%s appears to be another application's, and this command would rewrite it: run raftrig in another directory", path)
	}
	return nil
}
