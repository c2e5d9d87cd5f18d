package raftrigcmd

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/typed"
	"raftrig/rig"
)

// line is a parsed command line.
type line struct {
	goals   []goal
	options option.Set
	// all asks for the complete help on a terminal too.
	help, all bool
	// product is the last one that was named.
	product *rig.Product
}

// developing are the targets of the root Makefile that raftrig leaves to make.
var developing = []string{"test", "test-slow", "lint", "bench", "bench-frontend", "soak", "detect", "table", "proto", "dist", "install"}

// workingProduct returns the working directory if it is a product's folder, or else "".
func workingProduct() string {
	if wd, err := os.Getwd(); err == nil && rig.IsProduct(wd) {
		return wd
	}
	return ""
}

func withoutOptions(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { _, ok := option.ParseVar(arg); return ok })
}

// lineParser reads goals and options from arguments. It opens the products that they name.
type lineParser struct {
	workspace rig.Workspace
	products  productOpener
}

// folder returns the folder of the product that a word names, or "".
func (r lineParser) folder(word string) string {
	here, _ := filepath.Abs(word)
	candidates := []string{here}
	if !strings.Contains(word, "/") && word != "." && word != ".." {
		candidates = []string{filepath.Join(r.workspace.Root, word), filepath.Join(r.workspace.Home, word), here}
	}
	if i := slices.IndexFunc(candidates, rig.IsProduct); i >= 0 {
		return candidates[i]
	}
	return ""
}

// parse reads words as make would: PRODUCT.COMMAND, or a product followed by its
// commands, or a command of the root. Options may stand anywhere, and are added to the given ones.
func (r lineParser) parse(ctx context.Context, args []string, options option.Set) (l line, err error) {
	l.options = options
	var words []string
	for _, arg := range args {
		if v, ok := option.ParseVar(arg); ok {
			l.options = l.options.Add(option.CommandLine, accumulated(l.options, r.anchored(v)))
		} else if slices.Contains([]string{"help", "-h", "-help", "--help"}, arg) {
			l.help = true
		} else if product, ok := strings.CutSuffix(arg, ".help"); ok && r.folder(product) != "" {
			l.help, words = true, append(words, product)
		} else {
			words = append(words, strings.Replace(arg, "--version", "version", 1))
		}
	}
	opened := map[string]*rig.Product{}
	open := func(folder string) (err error) {
		if opened[folder] == nil {
			opened[folder], err = r.products.open(folder, passedOn(l.options)...)
		}
		l.product = opened[folder]
		return err
	}
	if here := workingProduct(); here != "" {
		if err := open(here); err != nil {
			return l, err
		}
	}
	for _, word := range words {
		name, command := word, ""
		if before, after, ok := strings.Cut(word, "."); ok && before != "" && r.folder(word) == "" {
			name, command = before, after
		}
		isRoot := rootCommands[word] != nil || slices.Contains(developing, word) || l.help && word == "options"
		switch folder := r.folder(name); {
		case l.help && word == "all":
			l.all = true
		case folder != "":
			if err := open(folder); err != nil {
				return l, err
			}
			if command != "" {
				l.goals = append(l.goals, goal{l.product, command})
			}
		case l.product != nil && (isProductCommand(word) || !isRoot && hasTarget(l.product, word)):
			l.goals = append(l.goals, goal{l.product, word})
		case isRoot || l.help && isProductCommand(word):
			l.goals = append(l.goals, goal{nil, word})
		case isProductCommand(word):
			return l, exit.Usagef("%s requires a product: raftrig hashiraft %s", word, word)
		default:
			return l, r.unknown(ctx, word)
		}
	}
	l.help = l.help || l.goals == nil
	return l, nil
}

// anchored makes the paths of an option absolute if they count from the working directory,
// because make runs in the product's folder and the plans in the root.
func (r lineParser) anchored(v option.Var) option.Var {
	here, err := os.Getwd()
	switch {
	case err != nil:
	case v.Name == "SERVER_PROGRAM" && strings.Contains(v.Value, "/"), option.In(v.Name, option.A, option.B) && here != r.workspace.Root:
		if osfile.IsRegular(v.Value) {
			v.Value, _ = filepath.Abs(v.Value)
		}
	case v.Name == option.PRODUCTS.String():
		names := typed.List(v.Value)
		for i, name := range names {
			if strings.Contains(name, "/") && rig.IsProduct(name) && !rig.IsProduct(osfile.From(r.workspace.Root, name)) {
				names[i] = filepath.Join(here, name)
				v.Value = strings.Join(names, " ")
			}
		}
	}
	return v
}

// accumulated adds a LOGS to an earlier one, because a shell makes several words of LOGS={a,b}.log.
func accumulated(options option.Set, v option.Var) option.Var {
	if option.In(v.Name, option.LOGS) && v.Value != "" && options.Has(option.LOGS) {
		v.Value = options.Text(option.LOGS) + "," + v.Value
	}
	return v
}

func isProductCommand(word string) bool {
	return slices.ContainsFunc(option.ProductCommands, func(c option.Command) bool { return c.Name == word })
}

// hasTarget reports whether a word may be a target of the product's Makefile. One that
// resembles a command is taken as a misspelling before anything has run.
func hasTarget(p *rig.Product, word string) bool {
	return slices.ContainsFunc(targets(p.Folder), func(c option.Command) bool { return c.Name == word }) ||
		!strings.HasPrefix(word, "-") && typed.Nearest(word, commandNames()) == ""
}

func commandNames() []string {
	var names []string
	for _, c := range slices.Concat(option.RootCommands, option.ProductCommands) {
		names = append(names, c.Name)
	}
	return names
}

func (r lineParser) unknown(ctx context.Context, word string) error {
	if strings.HasPrefix(word, "-") {
		return exit.Usagef("%s: options have the form --name value or NAME=value: raftrig help options lists them", word)
	}
	if osfile.IsRegular(osfile.From(r.workspace.Root, word+"/Makefile")) {
		return exit.Usagef("%s is not a product: end its Makefile with include $(shell raftrig home)/common.mk", word)
	}
	products, _ := r.workspace.Products(ctx)
	if near := typed.Nearest(word, append(commandNames(), products...)); near != "" {
		return exit.Usagef("%s is not a command or a product: did you mean %s?", word, near)
	}
	return exit.Usagef("%s is not a command or a product: raftrig help all lists them", word)
}
