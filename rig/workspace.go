package rig

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/render/terminal"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/makefile"
)

// Workspace is where raftrig works.
type Workspace struct {
	// Root has .env, bin/, run/, results/ and the terraform state.
	Root string
	// Home has the Makefiles: a checkout or an installation. It is empty if neither
	// was found.
	Home string

	loaded *loaded
}

// At returns the workspace with that root. Its home is the root if that is a checkout,
// and otherwise the one that this program, the root's bin/raftrig, or the raftrig on the
// PATH came from.
func At(root string) (Workspace, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return Workspace{}, err
	}
	if root = unalias(root); isHome(root) {
		return Workspace{root, root, new(loaded)}, nil
	}
	self, _ := os.Executable()
	own := filepath.Join(root, "bin/raftrig")
	programs := []string{self, own}
	// A root that builds its programs, such as a product beside a checkout, must not get another raftrig's.
	if onPath, err := exec.LookPath("raftrig"); err == nil && !osfile.Exists(own) && !IsProduct(root) {
		programs = append(programs, onPath)
	}
	for _, program := range programs {
		if path, err := filepath.EvalSymlinks(program); err == nil && isHome(filepath.Dir(filepath.Dir(path))) {
			return Workspace{root, filepath.Dir(filepath.Dir(path)), new(loaded)}, nil
		}
	}
	return Workspace{root, "", new(loaded)}, nil
}

// rootEnv gives make, and a raftrig that runs again under conditions, the root of their command.
// It is no option, because the root decides which .env is read.
const rootEnv = "RAFTRIG_ROOT"

// Find returns the workspace for the working directory: the checkout that contains it,
// or the checkout of this program, or for an installed raftrig the directory itself.
func Find() (Workspace, error) {
	if root := os.Getenv(rootEnv); root != "" {
		return At(root)
	}
	wd, err := os.Getwd()
	if err != nil {
		return Workspace{}, err
	}
	for dir := wd; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if w := (Workspace{dir, dir, new(loaded)}); isHome(dir) && !w.Installed() {
			return w, nil
		}
	}
	w, err := At(wd)
	if w.Home != "" && !w.Installed() && !IsProduct(wd) {
		w.Root = w.Home
	}
	return w, err
}

func isHome(dir string) bool {
	return osfile.Exists(filepath.Join(dir, "common.mk")) && osfile.Exists(filepath.Join(dir, "mk/words.mk"))
}

// IsProduct reports whether a folder has a Makefile that includes raftrig's.
func IsProduct(dir string) bool {
	return makefile.In(dir).Includes("common.mk", "gateway.mk", "jvm-common.mk")
}

// Installed reports whether the Go programs come prebuilt, from make install or a
// tarball.
func (w Workspace) Installed() bool {
	return w.Home != "" && osfile.Exists(filepath.Join(w.Home, "VERSION"))
}

// Bin returns the path of a program.
func (w Workspace) Bin(name string) string { return filepath.Join(w.Root, "bin", name) }

// EnvFiles are the .env files in order. The second exists only inside fleet alone.
func (w Workspace) EnvFiles() []string {
	return []string{filepath.Join(w.Root, ".env"), filepath.Join(w.Root, "run/.env")}
}

// Link makes an installation's programs available in the root's bin/, where commands
// and ssh pushes look for them. In a checkout it does nothing.
func (w Workspace) Link() error {
	if !w.Installed() || w.Root == w.Home {
		return nil
	}
	from := filepath.Join(w.Home, "bin")
	entries, err := os.ReadDir(from)
	if err == nil {
		err = os.MkdirAll(w.Bin(""), 0o755)
	}
	if err != nil {
		return fmt.Errorf("%w: run raftrig in a directory that you can write to", err)
	}
	for _, e := range entries {
		link, target := w.Bin(e.Name()), filepath.Join(from, e.Name())
		old, err := os.Readlink(link)
		switch {
		case err == nil && old == target:
			continue
		case err == nil && intoInstallation(link, old):
			err = os.Remove(link)
		case errors.Is(err, fs.ErrNotExist):
			err = nil
		case strings.HasSuffix(e.Name(), "-server"):
			continue // built here, in another version
		default:
			return fmt.Errorf("%s is not raftrig's: run raftrig in another directory", link)
		}
		if err == nil {
			err = os.Symlink(target, link)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return w.outdateBuilds()
}

// intoInstallation reports whether a link leads to the program of its name in an installation, which
// may have been removed.
func intoInstallation(link, target string) bool {
	target = osfile.From(filepath.Dir(link), target)
	home, ok := strings.CutSuffix(target, "/bin/"+filepath.Base(link))
	return ok && (!osfile.Exists(home) || isHome(home) && (Workspace{Home: home}.Installed() || !osfile.Exists(target)))
}

// Products lists the products of the root Makefile.
func (w Workspace) Products(ctx context.Context) ([]string, error) {
	if w.Home == "" {
		return nil, errNoHome
	}
	out, err := output(ctx, command{argv: makeArgs(w.Home, "products"), dir: w.Root})
	return strings.Fields(out), err
}

var errNoHome = errors.New("raftrig's Makefiles were not found: run it in a checkout, or install it with make install and put raftrig on the PATH")

// Build brings programs of bin/ up to date, such as "fleet". An installation has them
// prebuilt.
func (w Workspace) Build(ctx context.Context, s Streams, programs ...string) error {
	if w.Installed() {
		return w.Link()
	}
	if w.Home == "" {
		return errNoHome
	}
	root, err := w.makeRoot()
	if err != nil {
		return err
	}
	argv := makeArgs(w.Home, "programs", "INTO="+root+"/", "PROGRAMS=bin/"+strings.Join(programs, " bin/"))
	s, end := s.waiting("building " + strings.Join(programs, ", "))
	defer end()
	return buildError(ctx, s.aside().run(ctx, command{argv: argv, dir: w.Root}))
}

// Make runs a target of the root Makefile.
func (w Workspace) Make(ctx context.Context, s Streams, args ...string) error {
	if w.Home == "" {
		return errNoHome
	}
	return s.make(ctx, command{argv: makeArgs(w.Home, args...), dir: w.Root})
}

// Exec runs a program of bin/ in the root. It gets the options in its environment.
func (w Workspace) Exec(ctx context.Context, s Streams, options []string, program string, args ...string) error {
	return s.run(ctx, command{argv: append([]string{w.Bin(program)}, args...), dir: w.Root, env: append(slices.Clone(options), terminal.Origins{}.Env()), cleansUp: true})
}
