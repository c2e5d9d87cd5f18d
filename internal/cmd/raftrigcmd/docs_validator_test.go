package raftrigcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/gateway"
	"raftrig/internal/analysis/predict"
	"raftrig/internal/fault"
	"raftrig/internal/fleet/deploy"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/testkit/doctest"
	"raftrig/loadgen"
	"raftrig/loadgen/cli"
	"raftrig/rig"
)

// validator takes a documented command through raftrig's checks, and does not carry it out.
type validator struct {
	ctx       context.Context
	root      string
	databases map[string]string // make's, by folder
}

// otherEnv are the variables that may precede a command although they are not its options.
var otherEnv = []string{"NO_COLOR", "GOFLAGS", "TF_MIRROR", "TF_REQUIRED"}

func quietProgram(w rig.Workspace) *program {
	return &program{workspace: w, out: newConsole(rig.Streams{Stdout: io.Discard, Stderr: io.Discard})}
}

// documented is a command line under validation.
type documented struct {
	*program
	options option.Set
	dashed  map[string]string
}

// enter changes to the command's folder. Its environment is validated like its options.
func (v *validator) enter(c doctest.Command) (*documented, error) {
	s := &documented{program: quietProgram(rig.Workspace{Root: v.root, Home: v.root})}
	for _, word := range c.Env {
		x, _ := option.ParseVar(word)
		if o := option.Lookup(x.Name); o != nil && !slices.Contains(o.SourcesFor(""), option.Environment) {
			return nil, fmt.Errorf("%s takes effect only on the command line", x.Name)
		}
		if !slices.Contains(otherEnv, x.Name) {
			s.options = s.options.With(word)
		}
	}
	return s, os.Chdir(filepath.Join(v.root, c.Dir))
}

func (v *validator) raftrig(c doctest.Command) error {
	s, err := v.enter(c)
	switch {
	case err != nil:
		return err
	case c.Inline && slices.Equal(c.Args, []string{"completion"}):
		return nil
	case len(c.Args) > 0 && (c.Args[0] == "completion" || c.Args[0] == "home"): // they only print
		return s.run(v.ctx, c.Args)
	}
	if c.Args, s.dashed, err = option.Undash(c.Args); err != nil {
		return err
	}
	l, err := s.parser().parse(v.ctx, c.Args, s.options)
	if err != nil {
		return err
	}
	s.options = l.options
	return v.goals(s, l.goals, c.Inline || l.help)
}

// goals validates a parsed line. With mayName, a command without options is only named, and need
// not have those that it requires.
func (v *validator) goals(s *documented, goals []goal, mayName bool) error {
	if len(goals) > 0 && !slices.ContainsFunc(goals, func(g goal) bool { return g.product != nil || option.IsCommand(g.command) }) {
		return v.makeVariables(s, goals)
	}
	checked, err := s.checkOptions(v.ctx, goals, s.options, s.dashed)
	if err != nil {
		return err
	}
	s.options = checked.options
	for _, g := range goals {
		if g.product == nil {
			continue
		}
		if err := g.product.PrecheckCommand(v.ctx, g.command); err != nil {
			return err
		}
	}
	if mayName && len(goals) <= 1 && typedOptions(s.options) == nil {
		return nil
	}
	if slices.Contains(goals, goal{command: "compare"}) && s.options.Text(option.CONDITIONS)+s.options.Text(option.RTT) == "" {
		checked.options = s.options.With("CONDITIONS=cross-region") // instead of probing this host
	}
	if _, err := s.resolveConditions(v.ctx, goals, &checked); err != nil {
		return err
	}
	s.options = checked.options
	if err := checkInventory(s, goals); err != nil {
		return err
	}
	for _, g := range goals {
		if err := v.goal(s, g); err != nil {
			return err
		}
	}
	return nil
}

func (v *validator) goal(s *documented, g goal) error {
	// precheck leaves a first goal to validate itself, and builds no client for an emulated line.
	s.options = s.options.For(g.command)
	err := cmp.Or(s.precheck(s.options).line(v.ctx, []goal{{command: "version"}, g}, true), rig.PrecheckLoad(s.options.For(g.command)))
	switch {
	case err != nil:
	case g.command == "predict":
		var q predict.Question
		p := predictor{s.workspace, s.products(), s.options, s.out}
		err = cmp.Or(p.readConditions(&q), p.readLoad(&q))
	case g.command == "recheck":
		_, err = rechecker{s.workspace, s.products(), s.options, s.out}.filter(v.ctx)
	case g == goal{command: "faults"}, g == goal{command: "power"}:
		var products []*rig.Product
		products, err = s.products().configured(v.ctx, s.options, option.FIGURES)
		for _, p := range products {
			err = cmp.Or(err, v.goal(s, goal{p, g.command}))
		}
	default:
		err = v.client(s, g)
	}
	return err
}

// checkInventory validates the options that raftrig passes to fleet and deploy as text.
func checkInventory(s *documented, goals []goal) error {
	for name, parse := range map[string]func(string) (int, error){
		"CLUSTER": inventory.ParseSize, "CLIENTS": inventory.ParseClients, "SPARES": inventory.ParseSpares, "NON_VOTERS": inventory.ParseNonVoters,
	} {
		if _, err := parse(s.options.ByName(name)); err != nil && s.options.ByName(name) != "" {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if topology := s.options.Text(option.TOPOLOGY); !slices.Contains([]string{"", netns, deploy.SingleAZ, deploy.MultiAZ}, topology) {
		return fmt.Errorf("TOPOLOGY=%s: no command creates such a fleet", topology)
	}
	if rtt := s.options.Text(option.RTT); rtt != "" && slices.ContainsFunc(goals, goal.writesEnv) {
		_, err := time.ParseDuration(rtt)
		return err
	}
	return nil
}

var libraryReadsRE = regexp.MustCompile(`(?m)^LIBRARY_READS :?= (.+)`)

// client validates what PrecheckClient would build the product's client for. The common client
// stands in for it, with a library's read levels.
func (v *validator) client(s *documented, g goal) error {
	flags := append(strings.Fields(s.options.Text(option.FLAGS)), s.options.Args(option.READS, option.CONSISTENCY, option.LEADER, option.TO)...)
	// A search and the whole safety check give the client their own scripts.
	if faults := s.options.Text(option.FAULTS); g.command != "faults" || !option.IsSearch(faults) && !option.IsAll(faults) {
		flags = append(flags, s.options.Args(option.FAULTS)...)
	}
	if len(flags) == 0 {
		return nil
	}
	levels := []loadgen.Consistency{loadgen.Linearizable, loadgen.Lease, loadgen.VerifyLeader, loadgen.Local}
	if g.product != nil {
		database, err := v.database(g.product.Folder)
		if err != nil {
			return err
		}
		if m := libraryReadsRE.FindStringSubmatch(database); m != nil {
			levels = slices.DeleteFunc(levels, func(c loadgen.Consistency) bool { return !strings.Contains(m[1], c.String()) })
		}
	}
	count := func(name string) int { n, _ := strconv.Atoi(s.options.ByName(name)); return n }
	script, _ := fault.Read(s.options.Text(option.FAULTS), fault.AnyNode) // the client reports an error
	var hosts []string
	for i := range cmp.Or(count("CLUSTER"), 3) + count("NON_VOTERS") + cmp.Or(count("SPARES"), script.Spares()) {
		hosts = append(hosts, fmt.Sprint("127.0.0.", i+1))
	}
	var stderr strings.Builder
	if cli.Main(gateway.CommonProduct("common", 8400, levels...), append([]string{"check", "-hosts", strings.Join(hosts, ","), "-mode", "open", "-rate", "500"}, flags...), io.Discard, &stderr) != 0 {
		return errors.New(strings.TrimSpace(stderr.String()))
	}
	return nil
}
