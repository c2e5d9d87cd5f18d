package raftrigcmd

import (
	"cmp"
	"context"
	"flag"
	"io"
	"os"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/derive"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/parent"
	"raftrig/rig"
)

// goalsEnv has the goals of the root's make in the make of a product.
const goalsEnv = "RAFTRIG_GOALS"

// checkedByRaftrig in place of the goals means that raftrig has called make, and has checked the options.
const checkedByRaftrig = "none"

// logsEnv has every LOGS of make's command line, each followed by a comma. Make keeps only the last.
const logsEnv = "RAFTRIG_LOGS"

// recipe is the call of raftrig in a recipe of make:
//
//	raftrig make -root DIR [-folder DIR] [-home DIR] -goals WORDS COMMAND NAME=value...
//
// With -folder it is one step of that product, whose prerequisites make has handled, or a
// command of the fleet. -home is raftrig's folder, for a root that does not know it.
type recipe struct {
	root, folder, home string
	// goals are the words of make's command line, or checkedByRaftrig.
	goals   string
	command string
	args    []string
	// nested means that a make of the user's has called the one of this recipe.
	nested bool
}

func parseRecipe(args []string) (r recipe, err error) {
	f := flag.NewFlagSet("make", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringVar(&r.root, "root", ".", "")
	f.StringVar(&r.folder, "folder", "", "")
	f.StringVar(&r.home, "home", "", "")
	f.StringVar(&r.goals, "goals", "", "")
	if f.Parse(args) != nil || f.NArg() == 0 {
		return r, exit.Usagef("make: this command is for the recipes of raftrig's Makefiles")
	}
	r.command, r.args = f.Arg(0), f.Args()[1:]
	outer := os.Getenv(goalsEnv)
	r.goals, r.nested = cmp.Or(outer, r.goals), outer == "" && os.Getenv("MAKELEVEL") != "1"
	return r, nil
}

// takeOptions returns the options of make's command line. It removes them and make's own variables
// from the environment, so that a program gets only those that are passed on to it.
func (r recipe) takeOptions() (options option.Set) {
	for _, arg := range r.args {
		v, _ := option.ParseVar(arg)
		if all := strings.TrimSuffix(os.Getenv(logsEnv), ","); option.In(v.Name, option.LOGS) && strings.HasSuffix(all, ","+v.Value) {
			v.Value = all
		}
		options = options.Add(option.CommandLine, v)
		if o := option.Lookup(v.Name); o == nil || !o.Group.Hidden {
			os.Unsetenv(v.Name)
		}
	}
	for _, name := range []string{goalsEnv, "MAKEFLAGS", "MFLAGS", "MAKEOVERRIDES", "MAKELEVEL"} {
		os.Unsetenv(name)
	}
	return options
}

// parseGoals reads make's goals in the folder of a product, or else of the root. PRODUCT.COMMAND
// may name other products.
func (r recipe) parseGoals(products productOpener, own *rig.Product) []goal {
	var goals []goal
	for word := range strings.FieldsSeq(r.goals) {
		g := goal{own, word}
		if name, command, ok := strings.Cut(word, "."); ok {
			g.command = command
			if own == nil || name != own.Name {
				g.product, _ = products.open(name)
			}
		}
		if isFleetCommand(g.command) {
			g.product = nil
		}
		goals = append(goals, g)
	}
	return goals
}

// runRecipe answers the questions that the Makefiles ask, and passes any other command on to runStep.
func (p *program) runRecipe(ctx context.Context, args []string) error {
	r, err := parseRecipe(args)
	if err != nil {
		return err
	}
	if p.workspace, err = rig.At(r.root); err != nil {
		return err
	}
	p.byMake, p.workspace.Home = true, cmp.Or(p.workspace.Home, r.home)
	switch r.command {
	case "program-id":
		return printProgramID(p.out, cmp.Or(r.args...))
	case "delays":
		delays, _ := derive.ReadDelays(option.Set{}.With(r.args...))
		p.out.printf("%s\n", delays)
		return nil
	case "link":
		return p.workspace.Link()
	}
	options, this := r.takeOptions(), goal{command: r.command}
	if r.folder != "" {
		if this.product, err = p.products().open(r.folder, passedOn(options)...); err != nil {
			return err
		}
	}
	switch {
	case r.command == "dotenv":
		printDotenv(p.out, p.workspace, this.product)
		return nil
	case r.command == "help":
		return p.helpForMake(ctx, r, options, this.product)
	case r.goals == checkedByRaftrig && !isFleetCommand(r.command):
		p.out = p.out.forJSON(options).reservingStdoutForCSV(options, []goal{this}, this)
		return this.product.Step(ctx, p.out.Streams, r.command)
	}
	return p.runStep(ctx, r, options, this)
}

// runStep is runLine for one of make's goals, or for a prerequisite of one. Every recipe checks the
// options for all goals.
func (p *program) runStep(ctx context.Context, r recipe, typed option.Set, this goal) error {
	if slices.Contains(ownCluster, r.command) || option.HasOwnLoad(r.command) {
		parent.Follow() // a killed make passes no signal on
	}
	goals := r.parseGoals(p.products(), this.product)
	if isFleetCommand(r.command) {
		this.product = nil
	}
	readers := goals
	if r.nested { // the outer make passes on all its options, and its target may read any of them
		readers = append(slices.Clone(goals), goal{this.product, "outer"})
	}
	checked, err := p.checkOptions(ctx, readers, typed, nil)
	if err != nil {
		return err
	}
	if len(goals) > 0 && goals[0] == this { // the later recipes would repeat them
		p.out.warn(checked.warnings)
	}
	p.prepareOutput([]goal{this}, checked.options)
	conditions, err := p.resolveConditions(ctx, goals, &checked)
	switch {
	case err != nil:
	case r.command == "known": // it precedes every start, and the server's build
		err = p.precheck(checked.options).line(ctx, ofProduct(goals, this.product), conditions != nil)
	case this.product == nil:
		err = p.precheck(checked.options).line(ctx, []goal{this}, conditions != nil)
	}
	if err != nil {
		return err
	}
	if conditions == nil {
		return p.goalRunner(checked).runForMake(ctx, p.out, goals, this)
	}
	// Each recipe is a process of its own, and the emulated hosts must outlast them all. So
	// the last recipe carries out every goal.
	last := goals[len(goals)-1]
	if !option.IsCommand(last.command) || last.command == "build" { // their recipes do not come here
		return exit.Usagef("%s cannot be make's last goal with conditions: run it separately", last.command)
	}
	if last != this {
		return nil
	}
	parent.Follow()
	return p.privateFleet(checked.options).run(ctx, conditions, goals, strings.Fields(r.goals))
}

// helpForMake prints the help for make's other goals, whose recipes mk/help.mk disables.
func (p *program) helpForMake(ctx context.Context, r recipe, options option.Set, product *rig.Product) error {
	l, err := p.parser().parse(ctx, strings.Fields(r.goals), options)
	switch {
	case !l.help: // help is a prerequisite of another goal
		l = line{product: product}
	case err != nil:
		return err
	}
	p.help().print(ctx, l)
	return nil
}

func ofProduct(goals []goal, p *rig.Product) []goal {
	return slices.DeleteFunc(slices.Clone(goals), func(g goal) bool { return g.product != p })
}
