package ssh

import (
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"raftrig/internal/host/files"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
)

// AgentFile is the program that does the work on the other hosts.
const AgentFile = "bin/fleet"

// asked says whether a path that the other side names is one of those that it
// was asked for, so that it cannot have others written.
func asked(paths []string, p string) bool {
	if p != path.Clean(p) || p == ".." || strings.HasPrefix(p, "../") || strings.ContainsAny(p, "\x00") {
		return false
	}
	for _, want := range paths {
		want = path.Clean(want)
		if rest, ok := strings.CutPrefix(p, want); ok {
			if rest == "" || rest[0] == '/' || !strings.Contains(rest, "/") {
				return true
			}
		}
	}
	return false
}

func (r *Transport) Pull(ctx context.Context, n inventory.Node, paths []string, since time.Time) ([]string, error) {
	rep, err := r.Call(ctx, wire.Request{Verb: "list", Node: n, Paths: paths, Since: since})
	if err != nil {
		return nil, err
	}
	if len(rep.Files) == 0 {
		return nil, nil
	}
	var got, sums []string
	for _, f := range rep.Files {
		sums = append(sums, f.Sum)
		if !asked(paths, f.Path) {
			return got, fmt.Errorf("it sent %q, which was not requested", output.Shorten(f.Path))
		}
		file := osfile.From(r.root, f.Path)
		if sum, err := files.Sum(file); err == nil && sum == f.Sum {
			continue
		}
		if err := r.get(ctx, n, f, file); err != nil {
			return got, fmt.Errorf("%s: %w", f.Path, err)
		}
		got = append(got, f.Path)
	}
	// A host that does not hear it stays, and says why.
	_, _ = r.Call(ctx, wire.Request{Verb: "home", Node: n, Sums: sums})
	return got, nil
}

// get brings one file, whole or not at all.
func (r *Transport) get(ctx context.Context, n inventory.Node, f files.Info, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return files.Replace(file, 0o644, func(w io.Writer) error {
		h := sha256.New()
		_, err := r.Call(ctx, wire.Request{Verb: "run", Node: n, Command: wire.Command{Argv: []string{"cat", "--", f.Path}}, Stdout: io.MultiWriter(w, h)})
		if err == nil && hex.EncodeToString(h.Sum(nil)) != f.Sum {
			err = errors.New("it changed during the transfer: run " + r.inv.Product.Command("pull"))
		}
		if err != nil {
			return err
		}
		return owned.SetAside(file, owned.Record, owned.IntervalLog, owned.Percentiles)
	})
}

// pushFiles returns bin/fleet and the files of these names, or below them,
// relative to the root.
func (r *Transport) pushFiles(names []string) (rels []string, err error) {
	for _, name := range append([]string{AgentFile}, names...) {
		top, err := filepath.Rel(r.root, osfile.From(r.root, name))
		if err != nil || !filepath.IsLocal(top) || top == "." {
			return nil, fmt.Errorf("push %s: not below %s: only files in that folder can be copied to the hosts", name, r.root)
		}
		if top == AgentFile && len(rels) > 0 {
			continue
		}
		// Unlike filepath.WalkDir, this follows top if it is a symbolic link.
		err = fs.WalkDir(os.DirFS(r.root), top, func(rel string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			if len(rels) == files.Limit {
				return fmt.Errorf("more than %d files", files.Limit)
			}
			rels = append(rels, rel)
			return nil
		})
		if errors.Is(err, fs.ErrNotExist) {
			err = errors.New("no such file: raftrig build")
		}
		if err != nil {
			return nil, fmt.Errorf("push %s: %w", name, err)
		}
	}
	return rels, nil
}

// describeHost prints the host's platform on one line.
const describeHost = `echo "$(uname -m)" $(getconf GNU_LIBC_VERSION 2>/dev/null)`

// Push sends bin/fleet and the files, each only where the host has another or
// none. It needs no agent there: this is how the agent comes to it.
func (r *Transport) Push(ctx context.Context, n inventory.Node, names []string) ([]string, error) {
	rels, err := r.pushFiles(names)
	if err != nil {
		return nil, err
	}
	dir := ShellWords(r.inv.RemoteDir)
	out, err := r.shell(ctx, n, fmt.Sprintf("%s && mkdir -p %s && cd %s && { sha256sum %s 2>/dev/null; true; }", describeHost, dir, dir, ShellWords(rels...)), nil)
	if err != nil {
		return nil, err
	}
	host, sums := parseSums(out)
	var sent []string
	for _, rel := range rels {
		file, err := host.Select(r.root, rel)
		if err != nil {
			return sent, err
		}
		sum, err := files.Sum(file)
		if err == nil && sums[rel] == sum {
			continue
		}
		if err == nil {
			err = r.put(ctx, n, rel, file, sum)
		}
		if err != nil {
			return sent, fmt.Errorf("push %s: %w", rel, err)
		}
		sent = append(sent, rel)
	}
	return sent, nil
}

// parseSums reads the line of describeHost and then those of sha256sum. It skips
// what a login script prints before them.
func parseSums(out string) (host Platform, sums map[string]string) {
	sums = make(map[string]string)
	for line := range strings.Lines(out) {
		line = strings.TrimSuffix(line, "\n")
		sum, file, ok := strings.Cut(line, "  ")
		if ok && len(sum) == 2*sha256.Size {
			sums[file] = sum
		} else if len(sums) == 0 {
			machine, glibc, _ := strings.Cut(line, " glibc ")
			host = Platform{cmp.Or(architectures[machine], machine), glibc}
		}
	}
	return host, sums
}

// put replaces one file there, also one that is in use.
func (r *Transport) put(ctx context.Context, n inventory.Node, rel, file, sum string) error {
	src, err := os.Open(file)
	if err != nil {
		return err
	}
	defer src.Close()
	info, err := src.Stat()
	if err != nil {
		return err
	}
	packed, unpacked := io.Pipe()
	go func() {
		z, _ := gzip.NewWriterLevel(unpacked, gzip.BestSpeed)
		_, err := io.Copy(z, src)
		unpacked.CloseWithError(errors.Join(err, z.Close()))
	}()
	defer packed.Close()
	line := fmt.Sprintf("cd %s && %s && mkdir -p %s && t=%s.raftrig-$$ && if gzip -dc >\"$t\" && chmod %o \"$t\" && mv -f \"$t\" %s; then :; else rm -f \"$t\"; exit 1; fi",
		ShellWords(r.inv.RemoteDir), owned.ClaimPushed(ShellWords(rel), sum), ShellWords(path.Dir(rel)), ShellWords(rel), 0o644|info.Mode()&0o111, ShellWords(rel))
	_, err = r.shell(ctx, n, line, packed)
	return err
}
