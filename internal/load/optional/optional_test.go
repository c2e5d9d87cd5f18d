package optional

import (
	"context"
	"fmt"
	"os"
	"reflect"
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
	text, err := os.ReadFile("../../../docs/adding-a-product.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Optional interfaces\n")
	section, _, _ = strings.Cut(section, "\n## ")
	all := []reflect.Type{reflect.TypeFor[loadgen.Pinner](), reflect.TypeFor[loadgen.Connector](), reflect.TypeFor[loadgen.Library]()}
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
