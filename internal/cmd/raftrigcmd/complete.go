package raftrigcmd

import (
	"context"
	"embed"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// The scripts only ask raftrig, so they never become outdated.
//
//go:embed completion.bash completion.zsh completion.fish
var completionScripts embed.FS

var shells = []string{"bash", "zsh", "fish"}

// completer is the command completion.
type completer struct {
	parser lineParser
	out    console
}

// run prints a shell's script. After "--" it prints the candidates for the last of the
// words instead, each with a tab and its description.
func (c completer) run(ctx context.Context, args []string) error {
	if len(args) > 1 && args[0] == "--" {
		current := args[len(args)-1]
		for _, candidate := range c.candidates(ctx, args[1:len(args)-1], current) {
			if strings.HasPrefix(candidate.Name, current) {
				c.out.printf("%s\t%s\n", candidate.Name, candidate.Help)
			}
		}
		return nil
	}
	if len(args) != 1 || !slices.Contains(shells, args[0]) {
		return exit.Usagef("completion requires bash, zsh or fish, as in: source <(raftrig completion bash)")
	}
	script, err := completionScripts.ReadFile("completion." + args[0])
	c.out.printf("%s", script)
	return err
}

func candidatesOf(prefix string, words []string) (all []option.Command) {
	for _, word := range words {
		all = append(all, option.Command{Name: prefix + word})
	}
	return all
}

func builtIn() []string { return catalog.Names(func(catalog.Product) bool { return true }) }

// candidates returns what may follow the words. Without any, the shells complete file names.
func (c completer) candidates(ctx context.Context, words []string, current string) []option.Command {
	if len(words) > 0 && words[0] == "completion" {
		return candidatesOf("", shells)
	}
	if len(words) > 0 && (slices.Contains(tools, words[0]) || words[0] == "record" || words[0] == "sweep" && workingProduct() == "") {
		return nil
	}
	name, prefix := "", ""
	if n := len(words); n > 0 && !strings.Contains(words[n-1], "=") {
		if flag := option.ParseDashed(words[n-1]); flag != "" && !option.Lookup(flag).IsBoolean() {
			name, words = flag, words[:n-1]
		}
	}
	if before, _, ok := strings.Cut(current, "="); ok && name == "" {
		if name, prefix = before, before+"="; option.ParseDashed(before) != "" {
			name = option.ParseDashed(before)
		}
	}
	// Options are left out, because an unfinished line may have invalid ones.
	words, _, _ = option.Undash(words)
	l, _ := c.parser.parse(ctx, withoutOptions(words), option.Set{})
	switch {
	case name != "":
		return values(l, name, prefix, current)
	case strings.HasPrefix(current, "-"):
		return append(optionsFor(l, option.Dashed), option.Command{Name: "--help", Help: "describe the command"})
	case current != strings.ToLower(current):
		return optionsFor(l, func(name string) string { return name + "=" })
	case l.product != nil:
		return slices.Concat(option.ProductCommands, targets(l.product.Folder))
	case l.goals != nil:
		return optionsFor(l, option.Dashed)
	case slices.Contains(words, "help"):
		return slices.Concat(option.RootCommands, option.ProductCommands, candidatesOf("", append(builtIn(), "all", "options")))
	}
	return slices.Concat(option.RootCommands, candidatesOf("", slices.Concat(builtIn(), tools, []string{"record", "sweep", "help", "completion", "home"})))
}

func values(l line, name, prefix, current string) []option.Command {
	o, command := option.Lookup(name), ""
	if len(l.goals) > 0 {
		command = l.goals[len(l.goals)-1].command
	}
	switch {
	case o == nil:
		return nil
	case name == option.PRODUCTS.String():
		return candidatesOf(current[:max(len(prefix), strings.LastIndex(current, ",")+1)], builtIn())
	}
	return candidatesOf(prefix, o.Choices(command))
}

// optionsFor lists the options that help lists for the line's commands.
func optionsFor(l line, spell func(name string) string) (all []option.Command) {
	for _, name := range option.Names() {
		o := option.Lookup(name)
		if l.goals == nil && (l.product == nil || o.Of(l.product.Name)) ||
			slices.ContainsFunc(l.goals, func(g goal) bool { return relevant(o, g.product, g.command) }) {
			summary, _, _ := strings.Cut(o.Help, ";")
			all = append(all, option.Command{Name: spell(name), Help: summary})
		}
	}
	return all
}
