package raftrigcmd

import (
	"context"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/makefile"
	"raftrig/rig"
)

const usage = `
usage: raftrig COMMAND [OPTION...]              or  make COMMAND ...
       raftrig PRODUCT COMMAND... [OPTION...]   or  make -C PRODUCT COMMAND...
       raftrig help COMMAND | PRODUCT | options | all
       raftrig completion bash | zsh | fish
       raftrig home                             print raftrig's own folder
       raftrig fleet | record | aeron-model ARGUMENTS
       raftrig sweep ARGUMENTS                  analyze stored results
` + optionForms

const optionForms = `
Write an option as --max-inflight 500, --max-inflight=500 or MAX_INFLIGHT=500.
Make accepts only the last form.
`

const statuses = `
Exit status: 0 success, 1 failure, 2 usage, 3 INVALID, 4 SLO missed,
130 interrupted. Under make every failure is 2.
`

// helpPrinter prints the help that a line asks for.
type helpPrinter struct {
	workspace rig.Workspace
	out       console
	byMake    bool
}

func (h helpPrinter) print(ctx context.Context, l line) {
	switch {
	case l.goals != nil:
		for _, g := range l.goals {
			h.commandHelp(g)
		}
	case l.product != nil:
		h.out.printf("usage: raftrig %[1]s COMMAND... [OPTION...]\n   or: make -C %[1]s COMMAND... [NAME=value...]\n", l.product.Argument())
		main := h.guide("client", l.product)
		h.out.printf("\nCommands:\n")
		option.WriteCommands(h.out.Stdout, slices.Concat(option.ProductCommands, targets(l.product.Folder)))
		option.WriteOptions(h.out.Stdout, "", func(o *option.Option) bool {
			general := o.Group == option.Load || o.Group == option.Server || option.In(o.Name, option.CLUSTER, option.CLIENTS)
			return o.Of(l.product.Name) && (general || o.Products != nil) && !slices.Contains(main, o.Name)
		})
		h.out.printf("\nraftrig %s help COMMAND lists all options of a command.\n", l.product.Name)
	case !l.all && terminal.Is(h.out.Stdout): // a pipe keeps the complete list, which scripts search
		option.WriteOverview(h.out.Stdout, builtIn(), h.byMake)
	default:
		h.out.printf("raftrig load-tests Raft implementations.\n")
		h.guide("", nil)
		h.out.printf("%s", usage)
		option.WriteTopics(h.out.Stdout)
		if h.workspace.Home != "" && !h.workspace.Installed() {
			h.out.printf("\nIn a checkout:\n")
			option.WriteCommands(h.out.Stdout, targets(h.workspace.Home))
		}
		if products, err := h.workspace.Products(ctx); err == nil {
			h.out.printf("\n%s", option.Wrap("Products:", strings.Join(products, " ")+", or a folder.", len("Products: ")))
		}
		h.out.printf(statuses)
	}
}

func (h helpPrinter) commandHelp(g goal) {
	if g.command == "options" {
		option.WriteOptions(h.out.Stdout, "", func(*option.Option) bool { return true })
		h.out.printf(optionForms)
		return
	}
	describe := func(prefix string, commands []option.Command) {
		if i := slices.IndexFunc(commands, func(c option.Command) bool { return c.Name == g.command }); i >= 0 {
			head := "raftrig " + prefix + g.command + ":"
			h.out.printf("%s", option.Wrap(head, commands[i].Help, len(head)+1))
		}
	}
	if g.product == nil {
		describe("", slices.Concat(option.RootCommands, targets(h.workspace.Home)))
		describe("PRODUCT ", option.ProductCommands)
	} else {
		describe(g.product.Name+" ", slices.Concat(option.ProductCommands, targets(g.product.Folder)))
	}
	main := h.guide(g.command, g.product)
	option.WriteOptions(h.out.Stdout, g.command, func(o *option.Option) bool {
		return relevant(o, g.product, g.command) && !slices.Contains(main, o.Name)
	})
}

// guide prints a command's examples and main options, and returns the latter.
func (h helpPrinter) guide(command string, p *rig.Product) (main []string) {
	guide, product, title := option.Guides[command], demoProduct, "\nExamples:\n"
	if p != nil {
		product = p.Name
	}
	for _, example := range guide.Examples {
		if rest, ok := strings.CutPrefix(example, "PRODUCT "); ok {
			example = product + " " + rest
		} else if p != nil && !strings.HasPrefix(example, product+" ") {
			continue
		}
		h.out.printf("%s  raftrig %s\n", title, strings.Replace(example, "TWO", strings.Join(builtIn()[:2], ","), 1))
		title = ""
	}
	for _, name := range guide.Main {
		if p == nil || relevant(option.Lookup(name), p, command) {
			main = append(main, name)
		}
	}
	option.WriteSection(h.out.Stdout, "Main options", command, main)
	return main
}

// relevant leaves out aliases, the inventory, what the command refuses, and the options of
// products that are not named.
func relevant(o *option.Option, p *rig.Product, command string) bool {
	switch c := option.ComparisonNamed(command); {
	case !o.AppliesTo(command) && (command != "client" || !o.StartsCluster()), c != nil && slices.Contains(c.Refuses, o.Name):
		return false
	case o.Group == option.Fleet:
		return option.In(o.Name, option.CLUSTER, option.CLIENTS) || option.Deploys(command)
	case p == nil:
		return o.Products == nil || o.Group == option.Server
	}
	return o.Of(p.Name) && o.Name != option.PRODUCTS.String()
}

// targets lists the documented targets of the Makefile in a folder.
func targets(folder string) []option.Command {
	var all []option.Command
	for name, help := range makefile.In(folder).Targets {
		all = append(all, option.Command{Name: name, Help: help})
	}
	return all
}
