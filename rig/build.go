package rig

import "context"

// buildTargets of common.mk build programs and do nothing else.
var buildTargets = []string{"build", "buildable", "measurer", "programs", "known", "asker", "rig-tools", "lacking"}

// coveredTargets says which other build targets are up to date after a target.
var coveredTargets = map[string][]string{
	"build":     buildTargets,
	"buildable": {"programs", "asker", "rig-tools"},
	"measurer":  {"programs", "asker", "rig-tools"},
	"programs":  {"asker", "rig-tools"},
	"asker":     {"rig-tools"},
}

// builder has make build a product's programs, each target at most once.
type builder struct {
	built memo[struct{}]
	// rebuilt is called after a build that may have replaced programs.
	rebuilt func()
}

// build brings one of the buildTargets up to date. It does nothing for "".
func (b *builder) build(ctx context.Context, s Streams, d *described, target string) error {
	if target == "" {
		return nil
	}
	buildsServer := d.desc.Missing == "" && !existingCluster(d.options)
	if buildsServer && (target == "measurer" || target == "buildable") {
		target = "build" // the same work, and it covers all commands
	}
	if b.isBuilt(target) {
		return nil
	}
	root, err := d.workspace.makeRoot()
	if err != nil {
		return err
	}
	argv := makeArgs(d.folder, append(assignments(d.line.canonical), "RAFTRIG_ROOT="+root, "-o", "known", target)...)
	s, end := s.waiting("building " + d.name)
	defer end()
	if err := s.make(ctx, command{argv: argv, dir: d.workspace.Root}); err != nil {
		return buildError(ctx, err)
	}
	if target != "rig-tools" && target != "asker" { // these build only what is absent
		b.rebuilt()
	}
	b.markBuilt(target)
	b.markBuilt(coveredTargets[target]...)
	return nil
}

func (b *builder) isBuilt(target string) bool {
	_, built := b.built.get(target)
	return built
}

func (b *builder) markBuilt(targets ...string) {
	for _, target := range targets {
		b.built.set(target, struct{}{})
	}
}

// runTarget leaves a command to the Makefile, which does not repeat what is built. held is the
// lease on the cluster, if there is one.
func (b *builder) runTarget(ctx context.Context, s Streams, d *described, target string, held *lease) error {
	root, err := d.workspace.makeRoot()
	if err != nil {
		return err
	}
	args := append(assignments(d.line.canonical), target, "RAFTRIG_ROOT="+root)
	var env []string
	if b.isBuilt("build") {
		args = append(args, "-o", "known", "-o", "programs", "-o", "server")
		env = append(env, builtEnv+"="+d.folder)
	}
	s, format := formatThroughMake(s, d.options, target)
	return s.make(ctx, command{argv: makeArgs(d.folder, append(args, format...)...), dir: d.workspace.Root, env: append(env, "RAFTRIG_GOALS=none"), lease: held})
}
