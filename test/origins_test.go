package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"raftrig/internal/option"
)

var (
	newErrorRE = regexp.MustCompile(`^(errors\.New|fmt\.Errorf|(\w+\.)?Usagef)$`)
	// subjectRE matches an option at the start of a clause. Advice, such as "use DURABLE=written", has a verb first.
	subjectRE = regexp.MustCompile(`(?:^|: )([A-Z][A-Z0-9_]*)\b`)
	// withoutOriginsRE matches the folders whose errors are printed by no command of raftrig.
	withoutOriginsRE = regexp.MustCompile(`^(example|internal/testkit|internal/dev/testrun)/|test/`)
)

// unmarkedSubjects returns the options with which an error's message begins, but which no enclosing
// mark names. Those that can only be typed have no origin, and neither have a Makefile's variables.
func unmarkedSubjects(t *testing.T, name string, source []byte) (unmarked []string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.PreorderStack(file, nil, func(node ast.Node, enclosing []ast.Node) bool {
		call, ok := node.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 || !newErrorRE.MatchString(types.ExprString(call.Fun)) {
			return true
		}
		format, _ := strconv.Unquote(types.ExprString(call.Args[0]))
		for _, match := range subjectRE.FindAllStringSubmatch(format, -1) {
			marks := func(outer ast.Node) bool {
				mark, ok := outer.(*ast.CallExpr)
				if !ok || len(mark.Args) != 2 {
					return false
				}
				call := types.ExprString(mark.Fun) + " " + types.ExprString(mark.Args[0])
				return call == `about.Option "`+match[1]+`"` || call == "option.About option."+match[1]
			}
			if row := option.Lookup(match[1]); row != nil && !row.LineOnly && row.Group != option.Makefile && !slices.ContainsFunc(enclosing, marks) {
				unmarked = append(unmarked, match[1])
			}
		}
		return true
	})
	return unmarked
}

// An error without its mark looks right, but does not say that the value is from .env.
func TestErrorsAboutOptionsAreMarked(t *testing.T) {
	readsRepository(t)
	const example = `package p; var a, b = errors.New("RATE=0: use SIZE=1"), about.Option("SIZE", errors.New("SIZE=0: no"))`
	if got := unmarkedSubjects(t, "example", []byte(example)); !slices.Equal(got, []string{"RATE"}) {
		t.Errorf("got %v in the example, want RATE", got)
	}
	for _, name := range sourceFiles(t) {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, subject := range unmarkedSubjects(t, name, source) {
			if !withoutOriginsRE.MatchString(name) {
				t.Errorf("%s has an error about %s: wrap it in option.About or, below that package, about.Option", name, subject)
			}
		}
	}
}

// Whichever program refuses a value, its message says where that was set, once.
func TestErrorsNameTheOrigin(t *testing.T) {
	t.Parallel()
	r := newLoggingRoot(t)
	r.write(".env", "# raftrig\nPAIRS=3\nDURABLE=memory\nPIPELINE=deep\n", 0o644)
	r.raftrig(2, `^[^(]*PAIRS=3: [^(]*\(PAIRS is set in \.env:2\)$`, "hashiraft", "ab", "B=stock")
	r.raftrig(2, `^[^(]*PAIRS=3: [^(]*\(PAIRS is set in \.env:2\)$`, "hashiraft", "stop", "ab", "B=stock")
	r.raftrig(2, `^raftrig: PAIRS=4: [^(]*$`, "hashiraft", "ab", "B=stock", "PAIRS=4")
	r.raftrig(1, `DURABLE=written instead of memory from \.env:3`, "operations", "PRODUCTS=hashiraft")
	r.make(false, `PIPELINE=deep: .*\(PIPELINE is set in \.env:4\)`, "-C", "braft", "up")

	r.write("mine/Makefile", "PRODUCT := mine\nTHREADS = 0\nSERVER_CMD = $(SERVER_BIN)\ninclude ../common.mk\n", 0o644)
	r.raftrig(2, `^raftrig: THREADS.*\(THREADS is set in the Makefile\)$`, "mine", "up", "client")
	r.env = append(r.env, "RATE=5")
	r.raftrig(2, `^raftrig: RATE.*\(RATE is set in the environment\)$`, "hashiraft", "up", "client")
}
