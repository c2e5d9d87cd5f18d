package option

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

const (
	helpWidth  = 100
	helpIndent = 26
)

// WriteCommands lists commands, one per line.
func WriteCommands(w io.Writer, commands []Command) {
	for _, c := range commands {
		fmt.Fprintf(w, "  %-16s %s\n", c.Name, c.Help)
	}
}

// WriteOptions lists the options for which keep is true, by group.
func WriteOptions(w io.Writer, keep func(*Option) bool) {
	for _, g := range Groups() {
		title := "\n" + g.Title + ":\n"
		for i := range g.Options {
			o := &g.Options[i]
			if g.Hidden || !keep(o) {
				continue
			}
			fmt.Fprint(w, title, wrap("  "+o.head(), o.text()))
			title = ""
		}
	}
}

// text is the help with the products that have the option.
func (o *Option) text() string {
	if o.Products == nil {
		return o.helpWithChoices()
	}
	return strings.Join(o.Products, ", ") + ": " + o.helpWithChoices()
}

// helpWithChoices adds the values of a choice, unless the help names them all.
func (o *Option) helpWithChoices() string {
	values := strings.Split(o.Type.Name, ", ")
	if len(values) > 1 && slices.ContainsFunc(values, func(v string) bool { return !strings.Contains(o.Help, v) }) {
		return o.Help + " (" + o.Type.Name + ")"
	}
	return o.Help
}

// head is the option's name with its default.
func (o *Option) head() string {
	if o.Default == "" {
		return o.Name
	}
	return o.Name + "=" + o.Default
}

// wrap sets text in a column beside head.
func wrap(head, text string) string {
	var done string
	line := fmt.Sprintf("%-*s", helpIndent-1, head)
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > helpWidth {
			done, line = done+line+"\n", strings.Repeat(" ", helpIndent-1)
		}
		line += " " + word
	}
	return done + line + "\n"
}

// WriteReference writes the commands and options in Markdown. It describes the options of
// every run, and only names the others, which help describes.
func WriteReference(w io.Writer) {
	escape := strings.NewReplacer("<", `\<`).Replace
	for _, part := range []struct {
		title    string
		commands []Command
	}{{"raftrig COMMAND", RootCommands}, {"raftrig PRODUCT COMMAND", ProductCommands}} {
		fmt.Fprintf(w, "## %s\n\n", part.title)
		for _, c := range part.commands {
			fmt.Fprintf(w, "- `%s`: %s\n", c.Name, escape(c.Help))
		}
		fmt.Fprintln(w)
	}
	var others strings.Builder
	for _, g := range Groups() {
		switch {
		case g.Hidden:
		case g == Load || g == Server || g == Aliases:
			fmt.Fprintf(w, "## %s\n\n", g.Title)
			for _, o := range g.Options {
				fmt.Fprintf(w, "- `%s`: %s\n", o.head(), escape(o.helpWithChoices()))
			}
			fmt.Fprintln(w)
		default:
			var names []string
			for _, o := range g.Options {
				names = append(names, o.Name)
			}
			fmt.Fprintf(&others, "- **%s**: %s\n", g.Title, strings.Join(names, ", "))
		}
	}
	fmt.Fprintf(w, "## Other options\n\n`raftrig help options` describes these.\n\n%s", &others)
}
