package describe

import (
	"path/filepath"
	"regexp"
	"strings"
)

// Targets are the rules in make's database, by the name of their target.
type Targets map[string]Target

// Target is the rule of one target.
type Target struct {
	Prerequisites []string
	// RecipeFile is the Makefile that has the recipe. It is empty without one.
	RecipeFile string
}

// HasCommonRecipe reports whether the recipe is the one that all products share.
func (t Target) HasCommonRecipe() bool { return filepath.Base(t.RecipeFile) == "common.mk" }

var (
	ruleRE   = regexp.MustCompile(`^([^#\s:=][^:=]*):( [^=]*)?$`)
	recipeRE = regexp.MustCompile(`^#  recipe to execute \(from '(.*)', line \d+\):`)
)

// parseTargets reads the database that "make -p" prints.
func parseTargets(database string) Targets {
	targets := Targets{}
	_, files, _ := strings.Cut(database, "\n# Files\n")
	name := ""
	for line := range strings.SplitSeq(files, "\n") {
		if m := ruleRE.FindStringSubmatch(line); m != nil {
			name = m[1]
			targets[name] = Target{Prerequisites: strings.Fields(strings.ReplaceAll(m[2], "|", " "))}
		} else if m := recipeRE.FindStringSubmatch(line); m != nil {
			targets[name] = Target{Prerequisites: targets[name].Prerequisites, RecipeFile: m[1]}
		}
	}
	return targets
}
