package api

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"strings"
	"testing"
)

// released is the module m and a dependency. Each package begins with its path.
const released = `dep
package dep
type Seq[T any] func(T)
type Conn struct{}
type File struct{}

m/internal/q
package q
type Node struct{ ID int "json:\"id,omitempty\"" }
type Hidden struct{ N int }
type Moved struct{ N int }

m/p
package p
import ("dep"; "m/internal/q")
type Config struct{ Rate int; private int }
func (Config) Valid() bool { return true }
func (*Config) Set(string) {}
type Client interface{ Send(int) error }
type Mode int32
const Open Mode = 1
const Keyword, Help, Limit = "auto", "some help", 10
var Default Config
func Run(Config, ...string) error { return nil }
func First[T any](all []T) T { return all[0] }
func Each(dep.Conn) dep.Seq[int] { return nil }
type Node = q.Node
func Odd(q.Hidden) {}
type Base struct{ N int }
type Outer struct{ Base; *inner }
type inner struct{ Deep int }
func (inner) Promoted() {}

m/extra
package extra`

// imports are the packages that have been checked, by path.
type imports map[string]*types.Package

func (i imports) Import(path string) (*types.Package, error) {
	if i[path] == nil {
		return nil, fmt.Errorf("no package %s", path)
	}
	return i[path], nil
}

func module(t *testing.T, source string) *Module {
	t.Helper()
	known, files := imports{}, token.NewFileSet()
	m := &Module{path: "m", importer: known}
	for block := range strings.SplitSeq(source, "\n\n") {
		path, text, _ := strings.Cut(block, "\n")
		f, err := parser.ParseFile(files, path, text, 0)
		if err == nil {
			known[path], err = (&types.Config{Importer: known}).Check(path, files, []*ast.File{f}, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		if m.owns(known[path]) && !isInternal(path) {
			m.public = append(m.public, known[path])
		}
	}
	return m
}

func parse(t *testing.T, m *Module, snapshot string) *types.Package {
	t.Helper()
	p, err := m.Parse(snapshot)
	if err != nil {
		t.Fatalf("%v\n%s", err, snapshot)
	}
	return p
}

func TestBreaksAreCaught(t *testing.T) {
	snapshot := module(t, released).Snapshot()
	for _, c := range []struct{ name, old, new, want string }{
		{"unchanged", "", "", ""},
		{"added function", "var Default", "func New() {}\nvar Default", ""},
		{"added field", "Rate int", "Rate int; Burst int", ""},
		{"type behind an alias", "type Config struct", "type Config = config\ntype config struct", ""},
		{"type moved to an internal package", "Base struct{ N int }", "Base = q.Moved", ""},
		{"renamed internal type", "Hidden", "Secret", ""},
		{"changed limit and help", `help", 10`, `advice", 20`, ""},
		{"upgraded dependency", "Conn struct{}", "Conn struct{ f func() }", ""},
		{"removed package", "\n\nm/extra\npackage extra", "", "Package_m_extra: removed"},
		{"package made internal", "m/p\n", "m/internal/p\n", "Run: removed"},
		{"removed variable", "var Default Config", "//", "Default: removed"},
		{"removed method", "func (*Config) Set(string) {}", "//", "Set: removed"},
		{"changed parameter", "Run(Config,", "Run(*Config,", "Run: changed"},
		{"changed imported type", "dep.Conn", "dep.File", "Each: changed"},
		{"changed type argument", "Seq[int]", "Seq[string]", "Each: changed"},
		{"changed field", "Rate int", "Rate int64", "Rate: changed"},
		{"changed field behind an alias", "ID int", "ID string", "ID: changed"},
		{"changed field of an internal parameter", "Hidden struct{ N", "Hidden struct{ M", "Hidden.N: removed"},
		{"changed receiver", "(Config) Valid", "(*Config) Valid", "Valid: removed"},
		{"changed constant", "Mode = 1", "Mode = 2", "Open: value changed"},
		{"changed keyword", `"auto"`, `"default"`, "Keyword: value changed"},
		{"changed type of a limit", ", 10", ", 10.5", "Limit: changed"},
		{"changed underlying type", "Mode int32", "Mode uint8", "Mode: changed"},
		{"widened underlying type", "Mode int32", "Mode int64", "Mode_underlying: changed"},
		{"narrowed constraint", "First[T any", "First[T comparable", "First_constraints: value changed"},
		{"method added to an interface", "Send(int) error", "Send(int) error; Close()", "Close: added"},
		{"lost comparability", "private int", "private []int", "Config: old is comparable"},
		{"field no longer embedded", "{ Base;", "{ Base Base;", "Outer.N: removed"},
		{"removed promoted field", "Deep int", "", "Deep: removed"},
		{"removed promoted method", "Promoted", "promoted", "Promoted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(released, c.old) {
				t.Fatalf("the source has no %q", c.old)
			}
			m := module(t, strings.ReplaceAll(released, c.old, c.new))
			got := strings.Join(Breaks(parse(t, m, snapshot), parse(t, m, m.Snapshot())), "\n")
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestJSONKeysBehindAnAlias(t *testing.T) {
	m := module(t, released)
	if got, want := JSONKeys(parse(t, m, m.Snapshot())), map[string]string{"M_p__Node.ID": "id"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestUnusableSnapshotIsAnError(t *testing.T) {
	m := module(t, released)
	for _, snapshot := range []string{"", "package api", "package api; var A Missing", `package api; import "gone"; var A gone.T`, `package api; import "dep"; var A dep.Gone`} {
		if _, err := m.Parse(snapshot); err == nil {
			t.Errorf("%q was accepted", snapshot)
		}
	}
}
