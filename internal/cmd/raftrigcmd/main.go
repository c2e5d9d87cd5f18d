package raftrigcmd

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"raftrig/internal/cmd/recordcmd"
	"raftrig/internal/cmd/sweepcmd"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/interrupt"
	"raftrig/record"
	"raftrig/rig"
)

// Main runs raftrig with the process's arguments, and exits.
func Main() {
	ctx, again := interrupt.Watch()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed pipe must not prevent the clean-up
	p := &program{out: newConsole(rig.Streams{Stdout: os.Stdout, Stderr: os.Stderr, Again: again, Last: true})}
	err := p.run(ctx, os.Args[1:])
	p.openScreen(nil, option.Set{}) // an early error is fitted and colored too
	status := p.out.reportError(ctx, err)
	if p.closeScreen != nil {
		p.closeScreen()
	}
	os.Exit(status)
}

// program is one process of raftrig. It takes a command line through the steps that the package
// comment lists, and gives each what it needs.
type program struct {
	out       console
	workspace rig.Workspace
	// byMake means that a recipe has called raftrig, and that make handles the prerequisites.
	byMake bool
	// closeScreen is nil until openScreen.
	closeScreen func()
}

// tools are the programs whose own command lines raftrig passes on.
var tools = []string{"fleet", "aeron-model"}

// run dispatches the commands that have arguments of their own, and reads any other line as goals.
func (p *program) run(ctx context.Context, args []string) (err error) {
	first, rest := "", args
	if len(args) > 0 {
		first, rest = args[0], args[1:]
	}
	if first == "make" {
		return p.runRecipe(ctx, rest)
	}
	if p.workspace, err = rig.Find(); err != nil {
		return err
	}
	switch {
	case first == "record":
		signal.Reset() // there is nothing to clean up, and checking a history can take long
		return recordcmd.Run(rest, p.out.Stdout, p.out.Stderr)
	case first == "sweep" && workingProduct() == "": // in a product's folder, it measures
		return sweepcmd.Run(ctx, rest, p.out.Stdout, p.out.Stderr)
	case slices.Contains(tools, first):
		return p.execTool(ctx, first, rest)
	case first == "completion":
		return completer{p.parser(), p.out}.run(ctx, rest)
	case first == "home":
		return p.printHome(rest)
	}
	return p.runLine(ctx, args)
}

func (p *program) runLine(ctx context.Context, args []string) error {
	args, dashed, err := option.Undash(args)
	if err != nil {
		return rig.UsageError{Err: err}
	}
	line, err := p.parser().parse(ctx, args, option.Set{})
	if err != nil {
		return err
	}
	if line.help {
		// An unknown flag may have taken the only command as its value.
		for _, v := range typedOptions(line.options) {
			if flag := dashed[v.Name]; flag != "" && line.goals == nil && option.Lookup(v.Name) == nil {
				return rig.UsageError{Err: option.UnknownDashed(flag)}
			}
		}
		p.help().print(ctx, line)
		return nil
	}
	checked, err := p.checkOptions(ctx, line.goals, line.options, dashed)
	if err != nil {
		return err
	}
	p.out.warn(checked.warnings)
	p.prepareOutput(line.goals, checked.options)
	conditions, err := p.resolveConditions(ctx, line.goals, &checked)
	if err != nil {
		return err
	}
	if err := p.precheck(checked.options).line(ctx, line.goals, conditions != nil); err != nil {
		return err
	}
	if conditions != nil {
		return p.privateFleet(checked.options).run(ctx, conditions, line.goals, withoutOptions(args))
	}
	return p.goalRunner(checked).runAll(ctx, p.out, line.goals)
}

// checkOptions also lets error messages say where each option is set.
func (p *program) checkOptions(ctx context.Context, goals []goal, typed option.Set, dashed map[string]string) (checkedOptions, error) {
	checked, err := optionChecker{p.workspace, p.products(), dashed}.check(ctx, goals, typed)
	p.out.locateOptions(checked.options)
	return checked, err
}

// resolveConditions returns what is to be emulated, or nil. It gives the options the CLUSTER that ZONES implies.
func (p *program) resolveConditions(ctx context.Context, goals []goal, checked *checkedOptions) (_ *record.Conditions, err error) {
	if !slices.ContainsFunc(goals, goal.emulates) {
		return nil, nil
	}
	if checked.options, err = sizedByZones(checked.options); err != nil {
		return nil, err
	}
	p.out.locateOptions(checked.options)
	return newConditionResolver(p.workspace, p.products(), checked.options, p.out.messages).resolve(ctx, goals)
}

func (p *program) planner() planner { return planner{p.workspace, p.out.messages} }

func (p *program) products() productOpener { return productOpener{p.workspace, p.planner().run} }

func (p *program) parser() lineParser { return lineParser{p.workspace, p.products()} }

func (p *program) help() helpPrinter { return helpPrinter{p.workspace, p.out, p.byMake} }

func (p *program) precheck(options option.Set) precheck {
	return precheck{p.workspace, p.planner(), options, p.out.aside(), p.byMake}
}

func (p *program) privateFleet(options option.Set) privateFleet {
	return privateFleet{p.workspace, p.products(), options, p.out}
}

func (p *program) goalRunner(checked checkedOptions) goalRunner {
	return goalRunner{p.workspace, p.products(), p.planner(), checked, p.byMake}
}

// prepareOutput opens the screen, and then reserves the standard output for results if FORMAT asks for that.
func (p *program) prepareOutput(goals []goal, options option.Set) {
	p.openScreen(goals, options)
	p.out = p.out.forJSON(options)
}

// openScreen shows the goals' progress on a terminal, until closeScreen. Commands that may ask
// the user, and those that make carries out, keep the terminal to themselves.
func (p *program) openScreen(goals []goal, options option.Set) {
	interactive := func(g goal) bool {
		return g.product == nil && (option.Deploys(g.command) || rootCommands[g.command] == nil)
	}
	if p.closeScreen != nil || p.out.Stdout != os.Stdout || p.out.Stderr != os.Stderr || slices.ContainsFunc(goals, interactive) {
		return
	}
	// Logs, documents and what a Makefile's own targets print are not raftrig's to lay out.
	verbatim := !slices.Contains([]string{"", "text"}, options.From().Text(option.FORMAT))
	title := []string{"running"}
	for _, g := range goals {
		verbatim = verbatim || g.command == "logs" || !option.IsCommand(g.command) && g.command != "calibrate"
		if option.IsCommand(g.command) {
			title = append(title, g.command)
		}
	}
	p.closeScreen = terminal.Open(strings.Join(title, " "), verbatim)
	p.out.redirect(os.Stdout, os.Stderr) // Open has replaced both
}

// execTool replaces this process with a tool. It stays in the working directory, from which the
// tool's arguments count.
func (p *program) execTool(ctx context.Context, tool string, args []string) error {
	if err := p.workspace.Build(ctx, p.out.Streams, tool); err != nil {
		return err
	}
	path := p.workspace.Bin(tool)
	return syscall.Exec(path, append([]string{path}, args...), os.Environ())
}

// printHome prints the checkout or installation. Makefiles call it to find common.mk, so it must
// not open a product.
func (p *program) printHome(args []string) error {
	if len(args) > 0 {
		return exit.Usagef("home prints the folder of raftrig's files, and takes no arguments")
	}
	if p.workspace.Home == "" {
		return errors.New("this copy of raftrig is outside its checkout or installation: use a symbolic link instead")
	}
	p.out.printf("%s\n", p.workspace.Home)
	return nil
}
