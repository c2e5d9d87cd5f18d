package test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/option"
)

var (
	// takesSetRE matches the packages that read options only from an option.Set.
	takesSetRE = regexp.MustCompile(`^(rig|internal/study|internal/cmd/(raftrig|sweep)cmd)/`)
	// otherLookupRE matches the calls that see only one source.
	otherLookupRE = regexp.MustCompile(`^os\.(Getenv|LookupEnv)$|\.(Knob|Seconds)$`)
	searchRE      = regexp.MustCompile(`^(strings|slices)\.(Has|Cut|Trim|Contains|Index)`)
)

// readNoOption are the calls that only resemble a lookup.
var readNoOption = []string{
	`os.Getenv(builtEnv)`, `os.Getenv(ownEnv)`, `os.Getenv(goalsEnv)`, `os.Getenv(logsEnv)`, `os.Getenv("MAKELEVEL")`, `os.Getenv("MAKEFLAGS")`, `os.Getenv(rootEnv)`,
	`os.Getenv(v.Name)`, `os.Getenv(address.Name)`, // those of a product's own tool, such as etcdctl
	`strings.HasPrefix(name, "NODE")`, `strings.HasPrefix(name, "CLIENT")`, // the order of a message
	`add("SPIN_IDLE", id["server.spin"], 1)`, `add("THREADING", id["server.threading"], "dedicated")`, // labels
}

// readsByString returns the expressions that look for an option without its key. A name may stand in
// a list, such as a table's header, and NAME=value may set an option.
func readsByString(t *testing.T, name string, source []byte) (found []string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := slices.DeleteFunc(option.Names(), func(name string) bool { return name == "A" || name == "B" }) // also labels
	var spelled func(withValue bool, operands ...ast.Expr) bool
	spelled = func(withValue bool, operands ...ast.Expr) bool {
		return slices.ContainsFunc(operands, func(e ast.Expr) bool {
			if list, ok := e.(*ast.CompositeLit); ok && withValue {
				return spelled(false, list.Elts...)
			}
			text, _ := strconv.Unquote(types.ExprString(e))
			name, _, hasValue := strings.Cut(text, "=")
			return slices.Contains(names, name) && (withValue || !hasValue)
		})
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.CallExpr:
			text := types.ExprString(n)
			other := n.Args != nil && otherLookupRE.MatchString(types.ExprString(n.Fun))
			if (other || spelled(searchRE.MatchString(text), n.Args...)) && !slices.Contains(readNoOption, text) {
				found = append(found, text)
			}
		case *ast.BinaryExpr:
			if n.Op != token.ADD && spelled(true, n.X, n.Y) {
				found = append(found, types.ExprString(n))
			}
		case *ast.IndexExpr:
			if spelled(true, n.Index) {
				found = append(found, types.ExprString(n))
			}
		case *ast.CaseClause:
			if spelled(true, n.List...) {
				found = append(found, "case "+types.ExprString(n.List[0]))
			}
		case *ast.RangeStmt:
			if spelled(true, n.X) || types.ExprString(n.X) == "os.Environ()" {
				found = append(found, "range "+types.ExprString(n.X))
			}
		}
	}
	return found
}

func TestOptionsAreReadByKey(t *testing.T) {
	readsRepository(t)
	for _, example := range []string{
		`os.Getenv(name)`, `x.Knob(k.String())`, `option.Named("RATE")`, `_ = v.Name == "RATE"`, `strings.CutPrefix(s, "READS=")`, `_ = given["RTT"]`,
		`for range []string{"RATE"} {}`, `for range os.Environ() {}`, `switch name { case "RATE": }`, `slices.Contains([]string{"RATE"}, name)`,
	} {
		if found := readsByString(t, "example", fmt.Appendf(nil, "package p; func f() { %s }", example)); len(found) != 1 {
			t.Errorf("found %q in %s", found, example)
		}
	}
	for _, name := range sourceFiles(t) {
		if !takesSetRE.MatchString(name) {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range readsByString(t, name, source) {
			t.Errorf("%s: %s: read the option from an option.Set, with its key", name, text)
		}
	}
}

// A second call could see another .env than the first, or lose its error. fleet is a process of its own.
func TestOptionsAreReadOnce(t *testing.T) {
	readsRepository(t)
	var calls []string
	for _, name := range sourceFiles(t) {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		calls = append(calls, slices.Repeat([]string{name}, strings.Count(string(source), "option.Read("))...)
	}
	if slices.Sort(calls); !slices.Equal(calls, []string{"internal/cmd/fleetcmd/target.go", "rig/options.go"}) {
		t.Errorf("option.Read is called in %q: use rig.Workspace.Stored", calls)
	}
}
