package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// longest are the folders whose tests take minutes. They start first, in this order. TestProduct
// stands for all packages that have that test.
var longest = strings.Fields(`test internal/fleet/deploy test/libraries etcdraft TestProduct test/stored internal/fleet loadgen/cli
	internal/study/commands loadgen/conformance internal/dev/detect loadgen internal/fault/power gateway record`)

// sequential are packages that start no goroutine and whose tests compute for seconds. The race
// detector would multiply that and could find nothing. A test checks that they stay sequential.
var sequential = []string{"raftrig/internal/dev/sim", "raftrig/internal/analysis/ratesearch", "raftrig/internal/analysis/stats"}

// concurrentRE matches source that starts goroutines or synchronizes with them. A package that
// only caches values in a sync.Map or a sync.OnceValue does neither.
var concurrentRE = regexp.MustCompile(`(?m)(^|[{;:])\s*go [\w(]|\bsync\.(Mutex|RWMutex|WaitGroup|Cond|Pool|Once\b)|"sync/atomic"|errgroup|AfterFunc|\bchan\b`)

// pkg is a package with tests.
type pkg struct {
	ImportPath, Dir                    string
	GoFiles, TestGoFiles, XTestGoFiles []string

	// tests has each test function, and whether it calls testing.Short itself.
	tests      map[string]bool
	concurrent bool // its source or its tests match concurrentRE
}

func (p *pkg) folder() string { return strings.TrimPrefix(p.ImportPath, "raftrig/") }

// packages lists those that match the patterns and have tests, longest first.
func (r *runner) packages(ctx context.Context, patterns ...string) (all []*pkg, err error) {
	out, err := r.goCommand(ctx, false, append([]string{"list", "-json=ImportPath,Dir,GoFiles,TestGoFiles,XTestGoFiles"}, patterns...)...)
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		p := new(pkg)
		if err := d.Decode(p); err != nil {
			return nil, err
		}
		if err := p.findTests(); err != nil {
			return nil, err
		}
		if len(p.tests) > 0 {
			all = append(all, p)
		}
	}
	slices.SortStableFunc(all, func(a, b *pkg) int { return cmp.Compare(a.rank(), b.rank()) })
	return all, nil
}

func (p *pkg) testsAProduct() bool {
	_, ok := p.tests["TestProduct"]
	return ok
}

// rank is the place of p in longest. The -1 of other packages sorts last.
func (p *pkg) rank() uint {
	if p.testsAProduct() && !slices.Contains(longest, p.folder()) {
		return uint(slices.Index(longest, "TestProduct"))
	}
	return uint(slices.Index(longest, p.folder()))
}

func (p *pkg) findTests() error {
	p.tests = map[string]bool{}
	for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
		text, err := os.ReadFile(filepath.Join(p.Dir, name))
		if err != nil {
			return err
		}
		if p.concurrent = p.concurrent || concurrentRE.Match(text); !strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Name.Name == "TestMain" {
				continue
			}
			name, body := f.Name.Name, string(text[f.Pos()-1:f.End()-1])
			if strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Fuzz") || strings.HasPrefix(name, "Example") && strings.Contains(strings.ToLower(body), "output:") {
				p.tests[name] = strings.Contains(body, "testing.Short()")
			}
		}
	}
	return nil
}

func (p *pkg) race() bool { return !slices.Contains(sequential, p.ImportPath) }

// countsAllocations reports whether p has tests that the race detector would distort.
func (p *pkg) countsAllocations() bool {
	for name := range p.tests {
		if strings.Contains(name, "Alloc") {
			return true
		}
	}
	return false
}

// fingerprint identifies the state of the sources. It is empty outside a git repository.
func (r *runner) fingerprint(ctx context.Context) string {
	names, err := r.command(ctx, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		return ""
	}
	sum := sha256.New()
	for name := range strings.SplitSeq(string(names), "\x00") {
		fmt.Fprintln(sum, name)
		if f, err := os.Open(filepath.Join(r.dir, name)); err == nil {
			_, _ = io.Copy(sum, f) // a directory has no content
			f.Close()
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
