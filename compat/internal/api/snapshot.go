package api

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Snapshot returns the exported declarations, and the types that they reach, as the source of one
// package, in which raftrig/record.Run is Raftrig_record__Run.
//
// It is source because export data changes with Go's version. It is one package because apidiff
// compares the types of other packages only by name: it would miss a change to an internal type
// behind an alias, and report a type that has moved behind one.
func (m *Module) Snapshot() string {
	s := &snapshot{module: m, packages: map[string]*types.Package{}, imports: map[string]bool{}, seen: map[string]bool{}}
	for _, p := range m.public {
		s.line("const Package_%s = %q", identifier(p.Path()), p.Name())
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				s.declare(o)
			}
		}
	}
	head := "package api\n"
	for _, path := range slices.Sorted(maps.Keys(s.imports)) {
		head += fmt.Sprintf("import _%s %q\n", identifier(path), path)
	}
	return head + s.body.String()
}

type snapshot struct {
	module   *Module
	body     strings.Builder
	packages map[string]*types.Package // by path
	imports  map[string]bool           // by path
	seen     map[string]bool           // by name in the snapshot
}

var (
	identifier  = strings.NewReplacer("/", "_", ".", "_", "-", "_").Replace
	qualifiedRE = regexp.MustCompile(`«(.*?)»\.(\w+)`)
	resultRE    = regexp.MustCompile(`#rv\d+`) // the compiler's name for an unnamed result
)

func (s *snapshot) line(format string, args ...any) { fmt.Fprintf(&s.body, format+"\n", args...) }

// spell returns t as source, and declares or imports the types that it names.
func (s *snapshot) spell(t types.Type) string {
	text := types.TypeString(t, func(p *types.Package) string {
		s.packages[p.Path()] = p
		return "«" + p.Path() + "»"
	})
	return qualifiedRE.ReplaceAllStringFunc(resultRE.ReplaceAllString(text, "_"), func(qualified string) string {
		m := qualifiedRE.FindStringSubmatch(qualified)
		// apidiff ignores the type arguments of an imported type, so generic ones are copied.
		if o := s.packages[m[1]].Scope().Lookup(m[2]); s.module.owns(o.Pkg()) || typeParams(o).Len() > 0 {
			return s.declare(o)
		}
		s.imports[m[1]] = true
		return "_" + identifier(m[1]) + "." + m[2]
	})
}

// declare writes o once, and returns its name, which is exported if other modules can name o.
func (s *snapshot) declare(o types.Object) string {
	name := identifier(o.Pkg().Path()) + "__" + o.Name()
	if o.Exported() && !isInternal(o.Pkg().Path()) {
		name = strings.ToUpper(name[:1]) + name[1:]
	}
	if s.seen[name] {
		return name
	}
	s.seen[name] = true
	var params, args, constraints []string
	for p := range typeParams(o).TypeParams() {
		constraint := s.spell(p.Constraint())
		params, args, constraints = append(params, p.String()+" "+constraint), append(args, p.String()), append(constraints, constraint)
	}
	if params != nil { // apidiff ignores unions, and all constraints of a function
		s.line("const %s_constraints = %q", name, bracket(constraints))
	}
	switch o := o.(type) {
	case *types.Const:
		s.line("const %s = %s", name, s.value(o))
	case *types.Var:
		s.line("var %s %s", name, s.spell(o.Type()))
	case *types.Func:
		s.line("func %s%s {}", name, strings.TrimPrefix(s.spell(o.Type()), "func"))
	case *types.TypeName:
		switch u := o.Type().Underlying(); u.(type) {
		case *types.Basic, *types.Chan: // apidiff lets these widen
			s.line("func %s_underlying%s(%s) {}", name, bracket(params), s.spell(u))
		}
		if o.IsAlias() {
			s.line("type %s%s = %s", name, bracket(params), s.spell(types.Unalias(o.Type())))
		} else {
			s.definedType(o.Type().(*types.Named), name, bracket(params), bracket(args))
		}
	}
	return name
}

// value keeps the values of enumerations and keywords. Limits and help texts may change.
func (s *snapshot) value(c *types.Const) string {
	value := c.Val().ExactString()
	named, _ := types.Unalias(c.Type()).(*types.Named)
	keyword := c.Val().Kind() == constant.String && !strings.Contains(value, " ")
	if !keyword && (named == nil || !s.module.owns(named.Obj().Pkg())) {
		value = map[constant.Kind]string{constant.Bool: "false", constant.String: `"any text"`, constant.Int: "0", constant.Float: "0.0"}[c.Val().Kind()]
	}
	if types.Default(c.Type()) != c.Type() {
		return value
	}
	return s.spell(c.Type()) + "(" + value + ")"
}

func (s *snapshot) definedType(t *types.Named, name, params, args string) {
	if st, ok := t.Underlying().(*types.Struct); ok {
		s.line("type %s%s struct{%s}", name, params, s.fields(st, name, params, args))
	} else {
		s.line("type %s%s %s", name, params, s.spell(t.Underlying()))
	}
	for m := range t.Methods() {
		receiver := name + args
		if _, ok := m.Signature().Recv().Type().(*types.Pointer); ok {
			receiver = "*" + receiver
		}
		if m.Exported() {
			s.line("func (%s) %s%s {}", receiver, m.Name(), strings.TrimPrefix(s.spell(m.Type()), "func"))
		}
	}
}

// fields reduces private fields to what others can observe: promotion and comparability.
func (s *snapshot) fields(st *types.Struct, name, params, args string) string {
	var fields []string
	for i, f := range slices.Collect(st.Fields()) {
		if f.Exported() {
			fields = append(fields, fmt.Sprintf("%s %s %#q", f.Name(), s.spell(f.Type()), st.Tag(i)))
		}
		if f.Embedded() { // through an alias, because the type's name in the snapshot is not the field's
			alias, star := "embedded_"+name+"_"+f.Name(), ""
			target, isPointer := strings.CutPrefix(s.spell(f.Type()), "*")
			if isPointer {
				star = "*"
			}
			s.line("type %s%s = %s", alias, params, target)
			fields = append(fields, star+alias+args)
		}
	}
	if !types.Comparable(st) {
		fields = append(fields, "_ func()")
	}
	return strings.Join(fields, "; ")
}

func typeParams(o types.Object) *types.TypeParamList {
	_, isVar := o.(*types.Var)
	if t, ok := o.Type().(interface{ TypeParams() *types.TypeParamList }); ok && !isVar {
		return t.TypeParams()
	}
	return nil
}

func bracket(list []string) string {
	if list == nil {
		return ""
	}
	return "[" + strings.Join(list, ", ") + "]"
}
