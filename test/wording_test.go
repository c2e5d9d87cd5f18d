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
	// messageRE matches the fields and variables that hold messages for people, and the text of an error.
	messageRE = regexp.MustCompile(`(\.(Err|Text|Failure|Absent|Behind|Message|Error\(\))|^message)\)?$`)
	matcherRE = regexp.MustCompile(`^strings\.(Has|Contains$|Cut|Index$)|\.(MatchString|FindString\w*)$`)
	// exemptRE matches the files that read what released programs have stored, and those that test messages.
	exemptRE = regexp.MustCompile(`(legacy|released)\.go$|^(loadgen/clustertest|gateway/gatewaytest|internal/testkit|internal/dev/(advicetest|crosscheck|precision|replacetest|simtest))/`)
	// errnoRE matches a search for the operating system's words, which libraries often pass on only as text.
	errnoRE = regexp.MustCompile(`, (syscall\.E[A-Z]+|": " \+ cause)\.Error\(\)\)$`)
)

// harmlessMatches are the calls whose result does not depend on how we word a message.
var harmlessMatches = []string{
	`strings.Contains(r.always.Text, "{log}")`, // a template
	`strings.Cut(s.Text, " ")`,                 // a step of a fault script
	`strings.Contains(e.Text, text)`,           // a server's words
	`strings.HasPrefix(l.Message, "-- ")`,      // likewise
	`strings.Index(l.Message, "\t{\"")`,        // likewise
	`strings.Contains(p.Text, f)`,              // avoids printing a text twice

	// The words of etcd, gRPC, terraform, nft, the YAML parser and the standard library.
	`strings.Contains(err.Error(), "permission denied")`,
	`strings.Contains(err.Error(), "etcdserver")`,
	`strings.Contains(err.Error(), "not supported for learner")`,
	`strings.Contains(err.Error(), "has been compacted")`,
	`strings.HasPrefix(e.Error(), code)`,
	`notGRPC.MatchString(err.Error())`,
	`strings.HasPrefix(m.Message, "data.")`,
	`strings.Contains(err.Error(), "No such file")`,
	`syntaxRE.FindStringSubmatch(err.Error())`,
	`strings.Contains(err.Error(), "malformed HTTP")`,
	`strings.CutPrefix(err.Error(), "flag provided but not defined: -")`,
	`strings.HasPrefix(err.Error(), "unexpected end")`,
	`strings.HasSuffix(err.Error(), "after top-level value")`,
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
	for _, text := range []string{"f.Err", "said.Message", "err.Error()", "strings.ToLower(err.Error())"} {
		if calls := matchedMessages(t, "example", []byte(`package p; var made = !strings.HasPrefix(`+text+`, "not made")`)); len(calls) != 1 {
			t.Errorf("found %q in the example with %s", calls, text)
		}
	}
	unused := slices.Clone(harmlessMatches)
	for _, name := range sourceFiles(t) {
		if exemptRE.MatchString(name) {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range matchedMessages(t, name, source) {
			unused = slices.DeleteFunc(unused, func(excused string) bool { return excused == call })
			if !slices.Contains(harmlessMatches, call) && !errnoRE.MatchString(call) {
				t.Errorf("%s: %s depends on a message's wording: store a kind beside the message, as record.Fault.Status does", name, call)
			}
		}
	}
	for _, call := range unused {
		t.Errorf("no file has %s: remove it from harmlessMatches", call)
	}
}
