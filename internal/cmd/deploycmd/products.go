package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"raftrig/internal/fleet/deploy"
	"raftrig/internal/fleet/ssh"
	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
	"raftrig/rig"
)

// builder is deploy.Builder for a checkout or an installation.
type builder struct {
	rig.Workspace
	options option.Set
	stderr  io.Writer
}

func (b builder) CrossCompile(ctx context.Context, arch string) error {
	if b.Installed() {
		return nil
	}
	fmt.Fprintf(b.stderr, "deploy: building bin/fleet for %s: the first time takes minutes\n", arch)
	os.Setenv("FLEET_ARCH", arch)
	defer os.Unsetenv("FLEET_ARCH")
	return b.Build(ctx, rig.Streams{Stderr: b.stderr}, "fleet")
}

func (b builder) Check(ctx context.Context, hosts ssh.Platform) (map[string]error, error) {
	names, err := b.Products(ctx)
	if err != nil {
		return nil, err
	}
	glibc, _ := exec.CommandContext(ctx, "getconf", "GNU_LIBC_VERSION").Output() // unknown with another C library
	here := ssh.Platform{Arch: runtime.GOARCH, Glibc: strings.TrimSpace(strings.TrimPrefix(string(glibc), "glibc"))}
	all := map[string]error{}
	for _, name := range names {
		if all[name] = b.obstacle(ctx, name, here, hosts); all[name] == nil {
			all[name] = b.malfunction(ctx, name, here)
		}
	}
	return all, ctx.Err()
}

// malfunction tries a server that links the user's libraries, if it can run here. Only load shows
// that those were compiled correctly.
func (b builder) malfunction(ctx context.Context, name string, here ssh.Platform) error {
	p, err := b.Product(name)
	if err != nil || !linksUsersLibraries(p) {
		return err
	}
	server := cmp.Or(b.setting(serverOption(name)), "bin/"+name+"-server")
	if filepath.IsAbs(server) {
		server, _ = filepath.Rel(b.Root, server) // both are absolute
	}
	if _, err := here.Select(b.Root, server); err != nil {
		fmt.Fprintf(b.stderr, "deploy: warning: %s's server is not tried, because it cannot run on this machine\n", name)
		return nil
	}
	if err := p.Do(ctx, rig.Streams{Stdout: b.stderr, Stderr: b.stderr}, "measurer"); err != nil {
		return err
	}
	return b.tryServer(ctx, name, server)
}

func (b builder) tryServer(ctx context.Context, name, server string) error {
	fmt.Fprintf(b.stderr, "deploy: trying %s's server under load on this machine\n", name)
	if err := b.trial(ctx, name, serverOption(name)+"="+filepath.Join(b.Root, server)); err != nil {
		return deploy.BuildError{Err: fmt.Errorf("its server fails under load on this machine: %w: build its libraries with the options in %s/README.md", err, name)}
	}
	return nil
}

func linksUsersLibraries(p *rig.Product) bool {
	return osfile.Exists(filepath.Join(p.Folder, "server/CMakeLists.txt"))
}

// serverOption names the option that selects a server that was built elsewhere.
func serverOption(product string) string { return strings.ToUpper(product) + "_SERVER" }

// obstacle returns why a product cannot be built here and run on the hosts.
func (b builder) obstacle(ctx context.Context, name string, here, hosts ssh.Platform) error {
	p, err := b.Product(name)
	if err != nil {
		return err
	}
	missing, err := p.Missing(ctx)
	if err != nil {
		return err
	}
	if missing != "" {
		return errors.New(strings.TrimPrefix(missing, "no "+name+" server: "))
	}
	if server := b.setting(serverOption(name)); server != "" {
		inside := server
		if filepath.IsAbs(server) {
			inside, _ = filepath.Rel(b.Root, server) // both are absolute
		}
		if !filepath.IsLocal(inside) {
			return fmt.Errorf("%s is not below %s: only files in that folder can be copied to the hosts", server, b.Root)
		}
		return checkServer(hosts, b.Root, inside)
	}
	cmake, server := linksUsersLibraries(p), "bin/"+name+"-server"
	switch {
	case !cmake && !osfile.Exists(filepath.Join(p.Folder, "server/Cargo.toml")): // Go is cross-compiled, and Java is portable
		return nil
	case cmake && (here.Arch == hosts.Arch || b.setting("CMAKE_TOOLCHAIN_FILE") != ""):
		// Only the linker shows that the user's libraries are complete.
		if err := p.Do(ctx, rig.Streams{Stdout: b.stderr, Stderr: b.stderr}, "server"); err != nil {
			return deploy.BuildError{Err: fmt.Errorf("its server fails to build: %w", err)}
		}
		return checkServer(hosts, b.Root, server)
	case osfile.Exists(filepath.Join(b.Root, server)):
		return checkServer(hosts, b.Root, server)
	case here.Arch != hosts.Arch:
		return fmt.Errorf("its server would be built for %s, but the hosts are %s: choose another NODE_TYPE, or deploy from an %[2]s machine", here.Arch, hosts.Arch)
	case hosts.Glibc != "" && glibcMinor(here.Glibc) > glibcMinor(hosts.Glibc):
		return fmt.Errorf("its server would be built with glibc %s and may not start with %s: set a newer ubuntu in terraform.tfvars, or run make %s.build first to find out", here.Glibc, hosts.Glibc, name)
	}
	return nil
}

// setting returns an option as a product's commands will see it.
func (b builder) setting(name string) string {
	if option.Lookup(name) == nil {
		return ""
	}
	return b.options.From().ByName(name)
}

func glibcMinor(version string) (minor int) {
	_, _ = fmt.Sscanf(version, "2.%d", &minor)
	return minor
}
