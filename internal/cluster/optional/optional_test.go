package optional

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"raftrig/loadgen"
)

type compacts struct{}

func (compacts) Compact(context.Context) error { return nil }

// Defragment lacks the node, as after a change of the interface that a product has missed.
func (compacts) Defragment(context.Context) error { return nil }

func TestOf(t *testing.T) {
	if got := Of(compacts{}); got != (Interfaces{Compacter: compacts{}}) {
		t.Errorf("%+v", got)
	}
	if got := Of(nil); got != (Interfaces{}) {
		t.Errorf("%+v", got)
	}
}

// The manual has a row for each interface, with its methods, and no other rows.
func TestManualListsEveryInterface(t *testing.T) {
	text, err := os.ReadFile("../../../docs/product-reference.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Optional interfaces\n")
	section, _, _ = strings.Cut(section, "\n## ")
	all := []reflect.Type{reflect.TypeFor[loadgen.Pinner](), reflect.TypeFor[loadgen.Connector](), reflect.TypeFor[loadgen.Library](), reflect.TypeFor[loadgen.GroupRouter](),
		reflect.TypeFor[loadgen.LeaderlessReader]()}
	for field := range reflect.TypeFor[Interfaces]().Fields() {
		if all = append(all, field.Type); field.Name != field.Type.Name() {
			t.Errorf("field %s has the type %v", field.Name, field.Type)
		}
	}
	for _, typ := range all {
		var methods []string
		for m := range typ.Methods() {
			methods = append(methods, "`"+m.Name+"`")
		}
		if row := fmt.Sprintf("\n| `%v` | %s |", typ, strings.Join(methods, ", ")); !strings.Contains(section, row) {
			t.Errorf("the manual lacks the row %s", row)
		}
	}
	if rows := strings.Count(section, "\n| `"); rows != len(all) {
		t.Errorf("the manual has %d rows for %d interfaces", rows, len(all))
	}
}

// An assertion elsewhere would be a capability that Interfaces does not show.
func TestNoOtherCodeAssertsASystem(t *testing.T) {
	assertion, files := regexp.MustCompile(`(?i)\b(sys|system)\.\(`), 0
	for _, root := range []string{"..", "../../run", "../../fault", "../../httpclient", "../../../loadgen"} {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == "clustertest" { // a test harness
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if files++; assertion.Match(text) {
				t.Errorf("%s asserts the type of a System: add a field to Interfaces instead", path)
			}
			return err
		})
		if err != nil || files == 0 {
			t.Fatal(files, err)
		}
	}
}
