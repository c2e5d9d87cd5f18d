package raftrigcmd

import (
	"crypto/sha256"
	"debug/buildinfo"
	"io"
	"os"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/secret"
	"raftrig/rig"
)

// printDotenv prints .env as assignments for $(eval), so that make needs no parser of its
// own. Lines end in the unit separator, because $(shell) would replace newlines.
func printDotenv(out console, w rig.Workspace, p *rig.Product) {
	escape := strings.NewReplacer("$", "$$", "#", "$(rig-hash)").Replace
	product := option.Product{Name: p.Name, Uses: p.Uses()}
	stored, _, err := w.Stored(product)
	var vars []option.Var
	if err == nil {
		vars, err = option.Canonical(product, stored.Written(option.EnvFile, option.PrivateFleet))
	}
	if err != nil {
		err = terminal.Origins(stored.Origins(option.EnvFile)).Locate(err)
		out.printf("rig-env-error = %s$()\x1f", escape(secret.Hide(err.Error())))
		return
	}
	for _, v := range stored.Overridden() { // a recipe sees only the file's value, and cannot warn
		out.printf("$(if $(filter environment,$(origin %s)),$(warning warning: %s))\x1f", v.Name, overriddenWarning(v))
	}
	for _, v := range vars {
		out.printf("%s = $()%s$()\x1f", v.Name, escape(v.Value))
	}
}

// printProgramID prints the Go version and a hash of a program.
func printProgramID(out console, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return nil // not built yet; a start reports that
	}
	defer f.Close()
	version := ""
	if info, err := buildinfo.Read(f); err == nil {
		version = info.GoVersion
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return err
	}
	out.printf("%s-%x\n", version, hash.Sum(nil)[:8])
	return nil
}
