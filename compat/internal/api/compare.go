package api

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"reflect"
	"strings"

	"golang.org/x/exp/apidiff"
)

// Parse type-checks a Snapshot of any version of m. Its imports are those of m, so that an
// upgrade of Go or of a dependency affects both sides of a comparison alike.
func (m *Module) Parse(snapshot string) (*types.Package, error) {
	files := token.NewFileSet()
	f, err := parser.ParseFile(files, "snapshot", snapshot, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	if len(f.Decls) == 0 {
		return nil, errors.New("the snapshot is empty")
	}
	return (&types.Config{Importer: m.importer, IgnoreFuncBodies: true}).Check("api", files, []*ast.File{f}, nil)
}

// Breaks lists the incompatible changes between two parsed snapshots.
func Breaks(released, current *types.Package) (breaks []string) {
	for _, c := range apidiff.Changes(released, current).Changes {
		if !c.Compatible {
			breaks = append(breaks, c.Message)
		}
	}
	return breaks
}

// JSONKeys returns the key of each tagged field of a parsed snapshot's exported structs, by type and field.
func JSONKeys(p *types.Package) map[string]string {
	keys := map[string]string{}
	for _, name := range p.Scope().Names() {
		o, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !o.Exported() {
			continue
		}
		st, _ := o.Type().Underlying().(*types.Struct)
		for i := 0; st != nil && i < st.NumFields(); i++ {
			if key, _, _ := strings.Cut(reflect.StructTag(st.Tag(i)).Get("json"), ","); key != "" && key != "-" {
				keys[name+"."+st.Field(i).Name()] = key
			}
		}
	}
	return keys
}
