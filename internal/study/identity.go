package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// changeError is a difference from a subject's earlier runs.
type changeError struct{ record.Difference }

func (e changeError) Error() string {
	if e.Name == record.ExistingCluster {
		return fmt.Sprintf("another cluster answers than in the earlier runs (%s)", e.Difference)
	}
	return fmt.Sprintf("the build or its settings changed between runs (%s)", e.Difference)
}

// serverScope names the runs that have the same servers as those of a kind.
func (p *Plan) serverScope(kind string) string {
	if p.Servers == nil {
		return "servers"
	}
	return "servers " + p.Servers(kind)
}

// admit reports whether a run is comparable with its subject's earlier ones, and otherwise
// ends the subject. A safety violation always counts.
func (p *Plan) admit(r Result) bool {
	s := r.Subject
	if s.first == nil {
		s.first = map[string]record.Identity{}
	}
	for _, scope := range []struct {
		name   string
		shares record.Scope
	}{
		{"build", record.OfSubject}, {p.serverScope(r.Kind), record.OfServers}, {"kind " + r.Kind, ^record.FollowsLoad},
	} {
		if s.first[scope.name] == nil {
			s.first[scope.name] = r.Row.Settings
		}
		for _, d := range s.first[scope.name].Differences(r.Row.Settings) {
			if record.ScopeOf(d.Name)&scope.shares != 0 && Violation(r.Result) == nil {
				p.refuse(s, changeError{d})
				return false
			}
		}
	}
	return true
}

// checkNodes finds most changes that admit would, before a run is spent on them.
func (p *Plan) checkNodes(s *Subject, kind string, nodes []engine.Node) error {
	if first := s.first[p.serverScope(kind)]; first != nil {
		if d := engine.Differences(first, nodes); len(d) > 0 {
			return changeError{d[0]}
		}
	}
	return nil
}

// errProbed keeps a probe from becoming a run.
var errProbed = errors.New("the nodes are unchanged")

// checkResumed refuses a plan before its next run if any subject's servers have changed since its stored
// runs. Otherwise another subject's run would enter the log first, perhaps of a new build too, and then
// neither build could resume. On a running cluster, the one subject's next run makes this check itself.
func (p *Plan) checkResumed(ctx context.Context) error {
	for _, s := range p.Subjects {
		if p.Cluster == Running || s.Results == nil || s.Ended() || s.Skipped != "" {
			continue
		}
		job, pending := p.nextOf(s)
		probe := Job{Servers: job.Servers, Progress: s.Name + ": checking the build  "}
		p.show(probe)
		err := p.onCluster(ctx, s, probe, func() error {
			_, err := s.Measure(ctx, probe, func(nodes []engine.Node) error {
				if first := s.first[p.serverScope(job.Kind)]; pending && first != nil {
					return probed(first, nodes, record.OfServers)
				}
				return probed(s.first["build"], nodes, record.OfSubject) // no stored run has had these settings
			})
			if errors.Is(err, errProbed) {
				return nil
			}
			return err
		})
		switch {
		case ctx.Err() != nil:
			return p.interrupted(err)
		case errors.As(err, new(changeError)):
			p.refuse(s, err)
		case errors.As(err, new(rig.LeftError)): // the subject's next run, if it has one, meets any other failure
			p.fail(s, Job{}, err, false)
		}
	}
	if slices.ContainsFunc(p.Subjects, (*Subject).Changed) {
		return p.problems()
	}
	return nil
}

// probed returns the first change of the nodes' build or settings within a scope, or else errProbed.
// What their status does not report is left to admit.
func probed(first record.Identity, nodes []engine.Node, scope record.Scope) error {
	for _, d := range engine.Differences(first, nodes) {
		if d.B != "" && record.Tested(d.Column()) && record.ScopeOf(d.Name)&scope != 0 {
			return changeError{d}
		}
	}
	return errProbed
}

// checkStored keeps a finished plan from presenting its runs as those of other servers.
func (p *Plan) checkStored(ctx context.Context) error {
	for _, s := range p.Subjects {
		if s.Ended() || s.Results == nil {
			continue
		}
		err := p.onCluster(ctx, s, Job{}, func() error {
			nodes, err := s.Nodes(ctx)
			if err != nil || !slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Err == nil }) {
				fmt.Fprintln(p.Progress, "note: the nodes are down, so the stored results were not checked against the current servers")
				return nil
			}
			return p.checkNodes(s, s.Results[0].Kind, nodes)
		})
		if ctx.Err() != nil {
			return p.interrupted(err)
		}
		if errors.As(err, new(changeError)) {
			p.refuse(s, err)
		} else if err != nil {
			s.End(err)
		}
	}
	return nil
}

// refuse ends a subject for a cause that includes a changeError.
func (p *Plan) refuse(s *Subject, cause error) {
	if left, ok := errors.AsType[rig.LeftError](cause); ok {
		s.Fail(left)
	}
	changed, _ := errors.AsType[changeError](cause)
	var err error = changed
	if p.Journal != nil && changed.Name == record.ExistingCluster {
		err = exit.Usagef("%w: to resume %s, connect to that cluster; to start over, %s", changed, p.Journal.Path, otherName)
	} else if p.Journal != nil {
		err = exit.Usagef("%w: to resume %s, restore that build, which an upgrade of raftrig may also change; to start over, %s", changed, p.Journal.Path, otherName)
	}
	s.cause, s.Unfinished, s.Problems = err, false, slices.Insert(s.Problems, 0, err)
}

// settings returns everything that a resumed plan must keep, as sorted NAME=value.
func (p *Plan) settings() []string {
	all := slices.Clone(p.Settings)
	for _, s := range p.Subjects {
		all = append(all, s.Settings(p.Cluster != Running)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// differences describes how settings differ from stored ones, or returns "".
func differences(stored, now []string, notes io.Writer) string {
	stored = unsealed(stored, now, notes)
	values := map[string]*[2]struct{ whole, shown string }{}
	for i, settings := range [][]string{stored, now} {
		for _, setting := range settings {
			name, value, _ := strings.Cut(setting, "=")
			if values[name] == nil {
				values[name] = new([2]struct{ whole, shown string })
			}
			v := &values[name][i]
			v.whole, v.shown = strings.TrimSpace(v.whole+" "+value), strings.TrimSpace(v.shown+" "+shown(setting))
		}
	}
	// Another fleet changes every host's address, which says less than its topology.
	var texts, hosts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		v := values[name]
		text := fmt.Sprintf("%s is %s, not %s", name, cmp.Or(v[1].shown, "unset"), cmp.Or(v[0].shown, "unset"))
		switch {
		case v[0].whole == v[1].whole:
		case v[0].shown == v[1].shown:
			texts = append(texts, name+" has changed")
		case strings.HasPrefix(name, "NODE") || strings.HasPrefix(name, "CLIENT"):
			hosts = append(hosts, text)
		default:
			texts = append(texts, text)
		}
	}
	const most = 3
	if texts = append(texts, hosts...); len(texts) > most {
		texts = append(texts[:most], fmt.Sprintf("and %d more", len(texts)-most))
	}
	return strings.Join(texts, "; ")
}

func otherPlan(path, difference string) error {
	return exit.Usagef("%s holds another plan (%s): %s", path, difference, otherName)
}
