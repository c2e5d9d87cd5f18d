package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"testing"
)

var (
	// messageRE matches the fields that hold our messages for people.
	messageRE = regexp.MustCompile(`\.(Err|Text|Failure|Absent|Behind)$`)
	matcherRE = regexp.MustCompile(`^strings\.(Has|Contains$|Cut|Index$)|\.(MatchString|FindString\w*)$`)
	// exemptRE matches the files that read what released programs have stored, and those that test messages.
	exemptRE = regexp.MustCompile(`(legacy|released)\.go$|^loadgen/clustertest/`)
)

// harmlessMatches are the calls whose result does not depend on how we word a message.
var harmlessMatches = []string{
	`strings.Contains(a.Err, syscall.ECONNREFUSED.Error())`, // the standard library's words
	`strings.Contains(r.always.Text, "{log}")`,              // a template
	`strings.Cut(s.Text, " ")`,                              // a step of a fault script
	`strings.Contains(e.Text, text)`,                        // a server's words
	`strings.Contains(p.Text, f)`,                           // avoids printing a text twice
}

// matchedMessages returns the calls that search a message field for some text.
func matchedMessages(t *testing.T, name string, source []byte) (calls []string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if call, ok := node.(*ast.CallExpr); ok && len(call.Args) > 0 &&
			matcherRE.MatchString(types.ExprString(call.Fun)) && messageRE.MatchString(types.ExprString(call.Args[0])) {
			calls = append(calls, types.ExprString(call))
		}
	}
	return calls
}

func TestNoDecisionDependsOnWording(t *testing.T) {
	readsRepository(t)
	if calls := matchedMessages(t, "example", []byte(`package p; var made = !strings.HasPrefix(f.Err, "not made")`)); len(calls) != 1 {
		t.Errorf("found %q in the example", calls)
	}
	for _, name := range sourceFiles(t) {
		if exemptRE.MatchString(name) {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range matchedMessages(t, name, source) {
			if !slices.Contains(harmlessMatches, call) {
				t.Errorf("%s: %s depends on a message's wording: store a kind beside the message, as record.Fault.Status does", name, call)
			}
		}
	}
}
