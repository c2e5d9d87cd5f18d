package deploy

import (
	"bytes"
	"cmp"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"raftrig/internal/fleet/ssh"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
)

// crossZoneCost is the part of the bill that the hourly price leaves out.
const crossZoneCost = "cross-zone traffic costs an extra 0.02 $ per GB: about 2.2 $ an hour at 150k req/s, per 100 bytes that a request sends to each of two followers, and 90 $ an hour at 10 Gbit/s"

// Builder is the machine that builds the hosts' programs.
type Builder interface {
	// Check returns, by product, why it cannot be built here and run on such hosts, or nil.
	// It builds and loads the servers that link the user's libraries, and reports a failure as a BuildError.
	Check(ctx context.Context, hosts ssh.Platform) (map[string]error, error)
	// CrossCompile builds bin/fleet for another architecture.
	CrossCompile(ctx context.Context, arch string) error
}

// BuildError means that a server fails to build or to run, although this machine has what it requires.
type BuildError struct{ Err error }

func (e BuildError) Error() string { return e.Err.Error() }

// findings are the result of preflight.
type findings struct {
	hosts  ssh.Platform
	unfit  bool // a server in bin/ cannot run on them
	broken bool // a server fails to build or to run
	warned bool
}

// approve does all that precedes spending: the checks, then the questions, then a long build.
func (r *Rig) approve(ctx context.Context, p *plan, file string, h *hosts, key string) error {
	found := findings{hosts: ssh.Platform{Arch: h.arch}}
	var err error
	if p.createsHosts() || len(p.losses()) > 0 {
		found, err = r.preflight(ctx, file, h, key)
	}
	switch {
	case err != nil:
	case found.broken && (r.Yes || !r.interactive()):
		err = errors.New("a server fails to build or to run: fix that, or run raftrig deploy on a terminal and without YES=1 to deploy without it")
	case len(p.losses()) > 0:
		err = r.agree(ctx, lossQuestion)
	case len(h.list) > 0 && !found.broken:
	case found.unfit || found.broken:
		err = r.agree(ctx, "deploy without these servers?")
	case found.warned && r.interactive():
		err = r.agree(ctx, "deploy despite these warnings?")
	}
	if arch := found.hosts.Arch; err == nil && r.Builder != nil && arch != runtime.GOARCH {
		err = r.Builder.CrossCompile(ctx, arch)
	}
	if err == nil {
		_, err = checkPrograms(r.root(), found.hosts)
	}
	return err
}

// preflight prints which products can run on the hosts of a saved plan, and warns of
// whatever would stop a later command.
func (r *Rig) preflight(ctx context.Context, plan string, h *hosts, key string) (findings, error) {
	var text bytes.Buffer
	if err := r.terraform(ctx, &text, nil, "show", "-json", "-no-color", plan); err != nil {
		return findings{}, err
	}
	var shown struct {
		Planned state `json:"planned_values"`
	}
	if err := json.Unmarshal(text.Bytes(), &shown); err != nil {
		return findings{}, fmt.Errorf("terraform show: %w", err)
	}
	if to := shown.Planned.Outputs.NodeType.Value; to != "" && h.nodeType != "" && to != h.nodeType {
		fmt.Fprintf(r.Stderr, "deploy: the nodes change from %s to %s\n", h.nodeType, to)
	}
	if zones := shown.Planned.Outputs.Zones.Value; len(zones) > 0 {
		fmt.Fprintln(r.Stdout, "zones:", strings.Join(zones, ", "))
	}
	hosts := shown.Planned.Outputs.Platform.Value
	warnings := r.checkLogin(ctx, key)
	builds := r.Builder != nil
	if builds {
		obstacles, err := r.checkProducts(ctx, hosts)
		if err != nil {
			return findings{}, err
		}
		warnings = append(warnings, obstacles...)
	}
	unfit, err := checkPrograms(r.root(), hosts)
	if builds { // approve builds the bin/fleet that may be missing
		err = nil
	}
	for _, e := range unfit {
		sameProgram := func(warning error) bool {
			warned, ok := errors.AsType[*ssh.UnfitError](warning)
			return ok && *warned == *e
		}
		if !slices.ContainsFunc(warnings, sameProgram) {
			warnings = append(warnings, e)
		}
	}
	r.warn(warnings)
	return findings{hosts: hosts, unfit: len(unfit) > 0, broken: errors.As(errors.Join(warnings...), new(BuildError)), warned: len(warnings) > 0}, err
}

// checkProducts prints the products that can run, and returns why the others cannot.
func (r *Rig) checkProducts(ctx context.Context, hosts ssh.Platform) (obstacles []error, err error) {
	products, err := r.Builder.Check(ctx, hosts)
	if err != nil {
		return nil, err
	}
	var ready []string
	for _, name := range slices.Sorted(maps.Keys(products)) {
		if why := products[name]; why != nil {
			obstacles = append(obstacles, fmt.Errorf("%s is not ready: %w", name, why))
		} else {
			ready = append(ready, name)
		}
	}
	fmt.Fprintf(r.Stderr, "deploy: ready for these hosts (%s, glibc %s): %s\n", hosts.Arch, cmp.Or(hosts.Glibc, "unknown"), cmp.Or(strings.Join(ready, " "), "no product"))
	return obstacles, nil
}

// checkLogin returns the likely reasons for which ssh would fail once the hosts run.
func (r *Rig) checkLogin(ctx context.Context, key string) (warnings []error) {
	if p, err := netip.ParsePrefix(r.CIDR); err == nil && (p.Addr().IsPrivate() || !p.Addr().IsGlobalUnicast()) {
		warnings = append(warnings, about.Option("SSH_CIDR", fmt.Errorf("SSH_CIDR=%s is not a public address: give the one that AWS sees (%s)", r.CIDR, findAddress)))
	}
	public, _ := publicHalf(key) // login has read it
	derived, err := exec.CommandContext(ctx, "ssh-keygen", "-y", "-P", "", "-f", key).CombinedOutput()
	switch {
	case err == nil && !bytes.Contains(derived, []byte(public)):
		warnings = append(warnings, fmt.Errorf("%s.pub belongs to another key: ssh-keygen -y -f %[1]s >%[1]s.pub", key))
	case err != nil && bytes.Contains(derived, []byte("passphrase")):
		if loaded, _ := exec.CommandContext(ctx, "ssh-add", "-L").Output(); !bytes.Contains(loaded, []byte(public)) {
			warnings = append(warnings, fmt.Errorf("%s has a passphrase and is not in the ssh agent: ssh-add %[1]s", key))
		}
	}
	return warnings
}

// checkPrograms checks those in bin/ against the hosts. An error means that no command
// could run on them; unfit lists the servers that could not.
func checkPrograms(root string, hosts ssh.Platform) (unfit []*ssh.UnfitError, err error) {
	servers, _ := fs.Glob(os.DirFS(root), "bin/*-server")
	for _, server := range servers {
		var e *ssh.UnfitError
		if _, err := hosts.Select(root, server); !errors.As(err, &e) {
			continue
		}
		// Go servers are cross-compiled once .env names the architecture.
		if _, err := buildinfo.ReadFile(filepath.Join(root, server)); err != nil || e.Needs.Arch == hosts.Arch {
			unfit = append(unfit, e)
		}
	}
	if _, err := hosts.Select(root, "bin/fleet"); err != nil {
		return unfit, exit.Usagef("the hosts are %s: run make bin/fleet FLEET_ARCH=%[1]s first (%v)", hosts.Arch, err)
	}
	return unfit, nil
}

// warn prints the warnings of preflight.
func (r *Rig) warn(warnings []error) {
	for _, err := range warnings {
		advice := ""
		if e := (*ssh.UnfitError)(nil); errors.As(err, &e) && e.Needs.Arch == e.Has.Arch {
			advice = ` (ubuntu = "24.04" in terraform.tfvars has glibc 2.39, and "26.04" has 2.43)`
		}
		fmt.Fprintf(r.Stderr, "deploy: warning: %v%s\n", err, advice)
	}
}
