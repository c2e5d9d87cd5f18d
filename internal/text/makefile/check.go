package makefile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/text/typed"
)

// Format is what raftrig reads of a Makefile.
type Format struct {
	// Names are its variables. Families are those of the form FAMILY.NAME, with free text as their value.
	Names, Families []string
	// UsedElsewhere reports whether a variable or a target has a meaning outside the Makefile.
	UsedElsewhere func(name string) bool
}

// Has reports whether a line begins with one of these names, in any case.
func (f File) Has(names ...string) bool {
	return slices.ContainsFunc(f.lines, func(l line) bool { return slices.Contains(names, strings.ToUpper(l.name)) })
}

// Check returns the first mistake, as "LINE: NAME has ...". A line is a mistake if it resembles one
// of the format's but has no effect, or if make changes its value. The error has no value, which
// may be a secret. related are the files that make reads with this one.
func (f File) Check(format Format, related ...File) error {
	own := f.lines
	for _, other := range related {
		f.lines, f.rest = slices.Concat(f.lines, other.lines), f.rest+"\n"+other.rest
	}
	for _, l := range own {
		if advice := f.mistake(l, format); advice != "" {
			return fmt.Errorf("%d: %s %s", l.number, l.name, advice) // after "X-Token:", a word would be masked
		}
	}
	return nil
}

func (f File) mistake(l line, format Format) string {
	meant := format.meant(l.name)
	switch {
	case l.assigns() && meant == l.name:
		return f.changedValue(l, format.inFamily(l.name))
	case l.assigns() && l.cut && slices.ContainsFunc(f.lines, func(user line) bool { return format.inFamily(user.name) && mentions(user.value, l.name) }):
		return escapeHash
	case meant == "" || l.hasRecipe:
		return ""
	case meant != l.name && (f.sets(meant) || l.exported || f.uses(l.name) || format.UsedElsewhere(l.name)):
		return ""
	case l.assigns():
		return "is an unknown variable: did you mean " + meant + "?"
	case meant != l.name && f.isRule(l, format):
		return ""
	}
	return "is not assigned by this line: set " + meant + " with :="
}

const escapeHash = `has a #, which make takes for the start of a comment: write \#, or put a space before a comment`

// changedValue finds what a shell or YAML would read differently than make does.
func (f File) changedValue(l line, freeText bool) string {
	quoted, _ := regexp.MatchString(`^("[^"]*"|'[^']*'|“[^”]*”)$`, l.value)
	// The shell reads a command's quotes, and HTTP requires those of an entity tag.
	keepsQuotes, _ := regexp.MatchString(`_CMD$|^UNSUPPORTED$|(?i:\.if-[a-z-]+)$`, l.name)
	dollar := regexp.MustCompile(`\$(\w)`).FindStringSubmatch(strings.ReplaceAll(l.value, "$$", ""))
	switch {
	case l.cut && (freeText || strings.HasSuffix(l.value, ".")): // .items.# counts in GJSON
		return escapeHash
	case quoted && !keepsQuotes && freeText:
		return `has quotes, which make keeps as part of the value: remove them, or write $(strip "TEXT") if the server requires them`
	case quoted && !keepsQuotes:
		return "has quotes, which make keeps as part of the value: remove them"
	case dollar != nil && !f.sets(dollar[1]) && !strings.Contains(l.value, "foreach "+dollar[1]):
		return "has a $, which make drops with the next character: write $$ for a dollar sign, or $(NAME) for a variable"
	}
	return ""
}

func (format Format) inFamily(name string) bool {
	family, member, _ := strings.Cut(name, ".")
	return member != "" && slices.Contains(format.Families, family)
}

// meant returns the variable that a name is or resembles, or "".
func (format Format) meant(name string) string {
	if format.inFamily(name) {
		return name
	}
	for i, c := range name + "." {
		if !strings.ContainsRune("._-", c) {
			continue
		}
		for _, family := range format.Families {
			stem := strings.TrimSuffix(strings.ToUpper(strings.ReplaceAll(name[:i], "-", "_")), "S")
			if stem == family && i+1 >= len(name) {
				return family + ".NAME"
			}
			// The length keeps HTTP_READ.LEVEL apart from HTTP_HEADER.NAME.
			misspelt := c == '.' && i+1 < len(name) && len(stem) >= len(family)-1 && typed.Nearest(stem, format.Families) == family
			if stem == family || misspelt {
				return family + "." + name[i+1:]
			}
		}
	}
	near := typed.Nearest(name, format.Names)
	// A shared first word is no resemblance: HTTP_PORT is not HTTP_INIT.
	first, rest, _ := strings.Cut(near, "_")
	if own, ok := strings.CutPrefix(strings.ToUpper(name), first+"_"); ok && typed.Nearest(own, []string{rest}) == "" {
		return ""
	}
	return near
}

func (f File) sets(name string) bool {
	return slices.ContainsFunc(f.lines, func(l line) bool { return l.assigns() && l.name == name })
}

// uses includes computed names, such as $(flags_$(DURABLE)), and the export of all variables.
func (f File) uses(name string) bool {
	for i := 1; i < len(name); i++ {
		if strings.Contains(f.rest, "$("+name[:i]+"$") {
			return true
		}
	}
	return mentions(f.rest, name) || slices.Contains(strings.Split(f.rest, "\n"), "export") || f.Has(".EXPORT_ALL_VARIABLES")
}

func mentions(text, name string) bool {
	found, _ := regexp.MatchString(`(^|[^\w.-])`+regexp.QuoteMeta(name)+`($|[^\w.-])`, text)
	return found
}

// isRule reports whether make could carry out a rule that has no recipe.
func (f File) isRule(l line, format Format) bool {
	first, _, _ := strings.Cut(l.value, " ")
	return first == "" || strings.ContainsAny(first, "$|") || format.UsedElsewhere(first) ||
		slices.ContainsFunc(f.lines, func(other line) bool {
			return other.operator == ":" && (other.name == first || other.name == l.name && other.hasRecipe)
		})
}
