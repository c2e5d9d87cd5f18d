package catalog

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig"
)

// Class says which products can be ranked together on their native front ends.
type Class string

// The classes. Libraries of both kinds also have the common front end.
const (
	Gateway Class = "gateway" // a Go library behind the gRPC gateway
	Library Class = "library" // a library with a server of its own
	System  Class = "system"  // a whole system, which has only its own protocol
)

// Product is one declaration.
type Product struct {
	Name  string
	Class Class
	// Options are the options that it declares. Takes names those and the shared ones.
	Options []Option
	Takes   []string
	// Data is the durability that DATA in an old .env selects, unless that is synced.
	Data string
	// Versions are what SERVER_VERSION may select, and DefaultVersion is built without it. Both are
	// empty for a product without a package manager.
	Versions       Versions
	DefaultVersion string
	// JITWarmup is the usual JIT warm-up of a fresh cluster on two cores, or 0.
	JITWarmup time.Duration
	// Advice names the settings that bear on a cause of a diagnosis, or on another topic.
	Advice map[string]Advice
	// Tunables are the settings that tune tries by default.
	Tunables []Tunable
	// Bugs are those that a search recognizes.
	Bugs []Bug
	// LogLines are the lines of its servers that diagnose knows.
	LogLines []LogLine
	// Variables are those of the product's own command-line tool.
	Variables []Variable
	order     string
}

// Variable is an environment variable from which diagnose takes an Option. If raftrig cannot
// follow it, Instead says what to do.
type Variable struct{ Name, Option, Instead string }

// Tunable is a setting with its values, as in TRY. Library is its name in the library, and Values
// are the library's for those of Try, with commas, if they differ. Unless is a setting of the
// servers, as name=value, with which it has no effect.
type Tunable struct{ Library, Try, Values, Unless string }

// LogLine is a regular expression for the lines of an event or a cause.
type LogLine struct{ Topic, Pattern string }

// Option is an option as written. Build is set if it selects the server's build.
type Option struct {
	Name, Type, Commands, Default, Help string
	Build                               bool
}

// Products are the built-in products, in their declared order.
var Products = func() []Product {
	all, err := Read(raftrig.Declarations)
	Check(err)
	return all
}()

// Check ends the program if a declaration is malformed, which is a fault of the build.
func Check(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "raftrig: %v; see docs/adding-a-product.md\n", err)
		os.Exit(1)
	}
}

// Find returns a built-in product's declaration, and the zero value for any other name.
func Find(name string) Product {
	if i := slices.IndexFunc(Products, func(p Product) bool { return p.Name == name }); i >= 0 {
		return Products[i]
	}
	return Product{}
}

// Names lists the built-in products for which keep is true.
func Names(keep func(Product) bool) []string {
	names := []string{}
	for _, p := range Products {
		if keep(p) {
			names = append(names, p.Name)
		}
	}
	return names
}

// Taking lists the built-in products that have an option which not all products have.
func Taking(option string) []string {
	return Names(func(p Product) bool { return slices.Contains(p.Takes, option) })
}

// IsLibrary reports whether the product has the common front end.
func (p Product) IsLibrary() bool { return p.Class == Gateway || p.Class == Library }

// Read parses the declarations in the folders of a checkout.
func Read(checkout fs.FS) ([]Product, error) {
	files, _ := fs.Glob(checkout, "*/builtin.mk") // the pattern is valid
	all := make([]Product, len(files))
	for i, file := range files {
		text, err := fs.ReadFile(checkout, file)
		if err != nil {
			return nil, err
		}
		p := &all[i]
		p.Name, p.Takes = path.Dir(file), []string{"FRONTEND"} // a system has only FRONTEND=native
		for n, line := range strings.Split(string(text), "\n") {
			if line != "" && line[0] != '#' && !p.set(line) {
				return nil, fmt.Errorf("%s:%d: %q is not a valid declaration", file, n+1, line)
			}
		}
		if p.Class == "" || p.order == "" {
			return nil, fmt.Errorf("%s: class or order is missing", file)
		}
		if (p.Versions != "" || p.DefaultVersion != "") && !p.Versions.Contains(p.DefaultVersion) {
			return nil, fmt.Errorf("%s: versions must contain default-version", file)
		}
	}
	slices.SortStableFunc(all, func(p, q Product) int { return cmp.Compare(p.order, q.order) })
	return all, nil
}

// The root Makefile reads the same lines, so they must mean the same to make: no $, # or \.
// Most lines are a textKeyRE and a long text, over which a pattern would slow the start of every program.
var textKeyRE = regexp.MustCompile(`^((option|build|unread)\.[A-Z][A-Z0-9_]*|advice\.[a-z-]+|bug\.[a-z0-9-]+|(tune|log)\.[\w.-]+)$`)

var lineRE = regexp.MustCompile(`^(class := (gateway|library|system)|order := \d\d|data := written|jit-warmup := \d+s|versions := ` + span + `(, ` + span + `)*|default-version := ` + release +
	`|takes := [A-Z0-9_ ]+|variable\.[A-Z][A-Z0-9_]* := (ENDPOINTS|CACERT|CERT|KEY))$`)

func (p *Product) set(line string) bool {
	key, value, _ := strings.Cut(line, " := ")
	isText := textKeyRE.MatchString(key) && value != "" && !strings.ContainsAny(value, `$#\`)
	if !isText && !lineRE.MatchString(line) {
		return false
	}
	switch kind, name, _ := strings.Cut(key, "."); kind {
	case "class":
		p.Class = Class(value)
	case "order":
		p.order = value
	case "data":
		p.Data = value
	case "jit-warmup":
		p.JITWarmup, _ = time.ParseDuration(value) // lineRE has checked it
	case "versions":
		p.Versions, p.Takes = Versions(value), append(p.Takes, "SERVER_VERSION")
	case "default-version":
		p.DefaultVersion = value
	case "takes":
		p.Takes = append(p.Takes, strings.Fields(value)...)
	case "variable":
		p.Variables = append(p.Variables, Variable{Name: name, Option: value})
	case "unread":
		p.Variables = append(p.Variables, Variable{Name: name, Instead: value})
	case "bug":
		bug, ok := parseBug(name, value)
		p.Bugs = append(p.Bugs, bug)
		return ok
	case "tune":
		value, unless, conditional := strings.Cut(value, " | unless: ")
		try, values, _ := strings.Cut(value, " | ")
		p.Tunables = append(p.Tunables, Tunable{name, try, values, unless})
		return !conditional || strings.Contains(unless, "=")
	case "log":
		p.LogLines = append(p.LogLines, LogLine{name, value})
	case "advice":
		if p.Advice == nil {
			p.Advice = map[string]Advice{}
		}
		p.Advice[name] = parseAdvice(value)
	default:
		f := strings.SplitN(value, "|", 4)
		if len(f) < 4 {
			return false
		}
		for i := range f {
			f[i] = strings.TrimSpace(f[i])
		}
		p.Options, p.Takes = append(p.Options, Option{name, f[0], f[1], f[2], f[3], kind == "build"}), append(p.Takes, name)
	}
	return true
}
