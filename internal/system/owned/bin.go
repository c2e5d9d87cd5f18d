package owned

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"raftrig/internal/catalog"
)

// IsBuild reports whether the build of a built-in product uses a name in bin/.
func IsBuild(name string) bool {
	product, rest, _ := strings.Cut(name, "-")
	used, _ := regexp.MatchString(`^(server|null|jvm|model|build|variant|front|conf|check|findings)(-[AB]|-\d.*)?(\.jar|\.build)?$`, rest)
	return used && (catalog.Find(product).Class != "" || product == "example")
}

// The other names in the bin/ of a checkout.
const (
	toolNames    = `^(raftrig|fleet|sweep|power|deploy|record|detect|frontbench|.*-client)$`
	scratchNames = `^(package|protoc|test|\.links|\.inputs)$`
)

// RemoveBuilds removes what raftrig has built from bin, and then that folder if it is empty. home is
// raftrig's folder.
func RemoveBuilds(ctx context.Context, home, bin string) (err error) {
	if info, err := os.Lstat(bin); err != nil || !info.IsDir() { // a link leads to another workspace's
		return nil
	}
	entries, err := os.ReadDir(bin)
	tools, scratch := regexp.MustCompile(toolNames), regexp.MustCompile(scratchNames)
	var built []string
	for _, e := range entries {
		name, ours := e.Name(), false
		path := filepath.Join(bin, name)
		switch {
		case name == "amd64" || name == "arm64":
			err = errors.Join(err, RemoveBuilds(ctx, home, path))
		case e.IsDir():
			ours = scratch.MatchString(name) || IsBuild(name) && (!strings.Contains(name, "-server") || strings.HasSuffix(name, ".build"))
		case !e.Type().IsRegular():
			target, _ := os.Readlink(path)
			linked, _ := os.ReadFile(filepath.Join(bin, ".links", name))
			ours = target != "" && target == string(linked)
		case tools.MatchString(name) || IsBuild(name):
			ours = exec.CommandContext(ctx, filepath.Join(home, "scripts/built.sh"), path).Run() == nil
		}
		if ours {
			built = append(built, path)
		}
	}
	for _, path := range built {
		err = errors.Join(err, os.RemoveAll(path))
	}
	removeEmpty(bin)
	return err
}
