package raftrigcmd

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/testkit/doctest"
)

// make looks for the targets in make's database, and then validates them as raftrig's goals.
func (v *validator) make(c doctest.Command) error {
	var words []string
	var given []option.Var
	for i := 0; i < len(c.Args); i++ {
		arg := c.Args[i]
		switch x, isVar := option.ParseVar(arg); {
		case isVar:
			given = append(given, x)
		case arg == "-C" && i+1 < len(c.Args):
			i++
			c.Dir = filepath.Join(c.Dir, c.Args[i])
		case !strings.HasPrefix(arg, "-"):
			words = append(words, arg)
		case arg != "-s":
			return fmt.Errorf("%s: this test knows only the flags -C DIR and -s", arg)
		}
	}
	s, err := v.enter(c)
	if err != nil {
		return err
	}
	s.options = s.options.Add(option.CommandLine, given...)
	var goals []goal
	for _, word := range words {
		dir, g := filepath.Join(v.root, c.Dir), goal{command: word}
		if product, command, ok := strings.Cut(word, "."); ok {
			if _, err := v.rule(dir, product+".%"); err != nil {
				return err
			}
			dir, g.command = filepath.Join(dir, product), command
		}
		if isFleetCommand(g.command) { // in any folder
			dir = v.root
		}
		if _, err = v.rule(dir, g.command); err == nil && dir != v.root {
			g.product, err = s.products().open(dir, passedOn(s.options)...)
		}
		if err != nil {
			return err
		}
		goals = append(goals, g)
	}
	return v.goals(s, goals, c.Inline)
}

// makeVariables validates those of the targets that only the root Makefile has. A target takes
// the variables that its recipe or its help names.
func (v *validator) makeVariables(s *documented, goals []goal) error {
	for _, x := range typedOptions(s.options) {
		names := regexp.MustCompile(`\b` + regexp.QuoteMeta(x.Name) + `\b`).MatchString
		if !slices.ContainsFunc(goals, func(g goal) bool {
			rule, _ := v.rule(v.root, g.command) // a missing one names nothing
			return names(rule) || slices.ContainsFunc(targets(v.root), func(c option.Command) bool { return c.Name == g.command && names(c.Help) })
		}) {
			return fmt.Errorf("neither the recipe nor the help of %s names %s", goals[0].command, x.Name)
		}
		var err error
		if x.Name == "PRODUCTS" {
			_, err = s.products().selected(v.ctx, s.options)
		} else if o := option.Lookup(x.Name); o != nil {
			_, err = o.Parse(x.Value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rule returns a target's prerequisites and recipe.
func (v *validator) rule(dir, target string) (string, error) {
	database, err := v.database(dir)
	if err != nil {
		return "", err
	}
	_, rest, ok := strings.Cut(database, "\n"+target+":")
	if !ok {
		return "", fmt.Errorf("%s/Makefile has no target %s", filepath.Base(dir), target)
	}
	rule, _, _ := strings.Cut(rest, "\n\n")
	return rule, nil
}

// database returns the rules and variables of a folder's Makefile. Unlike make -n, it runs no recipe.
func (v *validator) database(dir string) (string, error) {
	if v.databases[dir] == "" {
		out, err := exec.CommandContext(v.ctx, "make", "-prs", "-C", dir, "--eval=rig-nothing:", "rig-nothing").Output()
		if err != nil {
			return "", fmt.Errorf("make -p in %s: %w", dir, err)
		}
		v.databases[dir] = string(out)
	}
	return v.databases[dir], nil
}
