package option

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
)

// Product is a selected product.
type Product struct {
	Name string
	// Uses are the variables that its Makefile refers to, unless it is built in.
	Uses []string
}

// IsLibrary reports whether the product has the common front end.
func (p Product) IsLibrary() bool {
	return catalog.Find(p.Name).IsLibrary() || slices.Contains(p.Uses, "LIBRARY_READS")
}

// Selection is what a command line asks for.
type Selection struct {
	// Commands are the selected commands. Nil, or one that the table does not know,
	// may read any option.
	Commands []string
	Products []Product
}

// Problem is an option that has no effect.
type Problem struct {
	Var
	// Unknown means that no command has the option.
	Unknown bool
	// ForTemporary means that it does have an effect if client starts a temporary cluster.
	ForTemporary bool
	Text         string
}

func (p Problem) Error() string { return p.Text }

// Check validates the values of the given options, and lists those without effect.
func (s Selection) Check(given []Var) (problems []Problem, err error) {
	for _, v := range given {
		own := slices.ContainsFunc(s.Products, func(p Product) bool { return slices.Contains(p.Uses, v.Name) })
		problems = append(problems, s.strayFlags(v)...)
		o := Lookup(v.Name)
		switch {
		case own && (o == nil || !o.Common()): // the Makefile decides what its variable means
		case o == nil:
			problems = append(problems, Problem{Var: v, Unknown: true, Text: v.Name + ": unknown option: " + suggest(v.Name, listsOptions)})
		case o.ForValue(v.Value) != o && !s.hasProduct(o.ForValue(v.Value)):
			problems = append(problems, Problem{Var: v, Text: fmt.Sprintf("%s applies to %s only", v, listing.And(o.ForValue(v.Value).Products))})
		case !s.hasProduct(o):
			problems = append(problems, Problem{Var: v, Text: fmt.Sprintf("%s applies to %s only", v.Name, listing.And(o.Products))})
		case !own && !s.hasCommand(o):
			temporary := o.StartsCluster() && slices.Contains(s.Commands, "client")
			if _, err := o.Parse(v.Value); temporary && err != nil {
				return nil, err
			}
			problems = append(problems, Problem{Var: v, ForTemporary: temporary,
				Text: fmt.Sprintf("%s does not apply to %s: it is an option of %s", v.Name, listing.And(s.Commands), listing.And(o.listed()))})
		default:
			value, err := o.parseFor(v.Value, s.Products...)
			if err != nil {
				return nil, err
			}
			if v.Name == "FORMAT" && !own && s.lacksFormat(value) {
				problems = append(problems, Problem{Var: v, Text: fmt.Sprintf("%s does not apply to %s: use text or json", v, listing.And(s.Commands))})
			}
		}
	}
	return problems, nil
}

// Ambiguities warns of counts that may have been meant otherwise, such as 10.000. It covers
// those that Parse rewrites, because the program that reads one then cannot warn.
func Ambiguities(vars []Var) (warnings []string) {
	for _, v := range vars {
		o, warning := Lookup(v.Name), typed.Ambiguous(v.Value)
		if warning != "" && o != nil && o.Type.Name == Number.Name && !IsKnob(v.Name) {
			warnings = append(warnings, v.Name+": "+warning)
		}
	}
	return warnings
}

// Common reports whether the option means the same for every product. A product
// that is not built in may use any other name for a purpose of its own.
func (o *Option) Common() bool {
	return o.Products == nil
}

// AppliesTo reports whether a command reads the option.
func (o *Option) AppliesTo(command string) bool {
	return o.Commands == nil || slices.Contains(o.Commands, command)
}

// StartsCluster reports whether the start of a whole cluster reads the option.
func (o *Option) StartsCluster() bool { return o.AppliesTo("up") && o.Name != "NODES" }

// IsSetting reports whether the option changes how the servers work, but neither their build nor what a run asks of them.
func (o *Option) IsSetting() bool {
	return (o.Group == Server || o.Group == Products) && o.StartsCluster() && !In(o.Name, DURABLE, STOCK, FRONTEND)
}

// Of reports whether a built-in product has the option.
func (o *Option) Of(product string) bool {
	return o.Products == nil || slices.Contains(o.Products, product)
}

func (s Selection) hasCommand(o *Option) bool {
	return s.Commands == nil || slices.ContainsFunc(s.Commands, func(c string) bool { return o.AppliesTo(c) || !IsCommand(c) })
}

func (s Selection) hasProduct(o *Option) bool {
	return s.Products == nil || slices.ContainsFunc(s.Products, func(p Product) bool { return o.Of(p.Name) || o.Name == "FRONTEND" && p.IsLibrary() })
}

// listed are the option's commands that help lists, or all if it lists none of them.
func (o *Option) listed() []string {
	var names []string
	for _, c := range o.Commands {
		if IsCommand(c) && !slices.Contains(names, c) {
			names = append(names, c)
		}
	}
	if names == nil {
		return o.Commands
	}
	return names
}

const listsOptions = "raftrig help options lists them"

func suggest(name, otherwise string) string {
	if near := nearest(name); near != "" {
		return "did you mean " + near + "?"
	}
	return otherwise
}

func nearest(name string) string {
	if host := strings.ToUpper(strings.Replace(name, "_", "", 1)); hostRE.MatchString(host) {
		return host
	}
	if strings.EqualFold(name, "GROUPS") { // bash reserves that name
		return RAFT_GROUPS.String()
	}
	return typed.Nearest(name, Names())
}
