package search

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"raftrig/fault"
	"raftrig/internal/option"
	"raftrig/internal/workload"
	"raftrig/record"
)

var meanings = map[string]string{
	"writes":       "Every node must have applied each acknowledged write exactly once, and no refused write.",
	"replicas":     "Nodes at the same log index must have the same state.",
	"history":      "The reads and writes of each key must be linearizable.",
	"watches":      "A watch must deliver every event once and in order.",
	"leases":       "A lease must last as long as the cluster has promised.",
	"members":      "Each node that has applied the membership changes must list the voters that they lead to.",
	"serves":       "A connected majority must serve requests.",
	"keeps-leader": "A follower that returns must not depose a healthy leader.",
	"recovers":     "No node may crash by itself, or fail to return after a fault.",
}

//go:embed readme.md.tmpl
var readmeTemplate string

var readme = template.Must(template.New("").Funcs(template.FuncMap{
	"code": indent,
	"join": func(lines []string) string { return strings.Join(lines, "\n") },
}).Parse(readmeTemplate))

// report is what the README says about a finding. All of it describes the smallest run that failed.
type report struct {
	*Finding
	Subject, Title, Meaning, Workload, RunFolder            string
	OriginalSteps, OriginalCommand, Reproducibility, Commit string
	Observed, Lines, Restarts, Errors                       []string

	Seed    uint64
	Steps   int
	Reduced bool
}

// describe writes a finding's README, command and scripts.
func (s *Search) describe(f *Finding) error {
	options := []string{"REPEATS=10", "FAIL_ON=" + f.name()}
	if f.release != "" {
		options = append(options, option.SERVER_VERSION.Is(f.release))
	}
	a := f.reduced
	f.Script, f.Command = a.Script.String(), s.Runner.Command(a.Round, options...)
	r := report{Finding: f, Subject: s.result.subject(), Title: f.title(), Meaning: meanings[f.Property], Workload: describeLoad(a), RunFolder: "original",
		OriginalSteps: plural(f.original.steps(), "step"), OriginalCommand: s.Runner.Command(f.original, options...), Reproducibility: f.reproducibility(),
		Commit: record.Commit, Lines: lines(a.Script), Seed: s.Seed, Steps: a.steps()}
	if r.Reduced = r.Command != r.OriginalCommand; r.Reduced {
		r.RunFolder = "reduced"
	}
	r.Observed = strings.Split(a.symptoms[slices.IndexFunc(a.symptoms, f.alike)].Text, "; ")
	for _, step := range a.run.Faults {
		if step.Died() != "" {
			r.Restarts = append(r.Restarts, fmt.Sprintf("after %q: %s", step.Line, step.Died()))
		}
	}
	for _, e := range a.run.Errors {
		r.Errors = append(r.Errors, fmt.Sprintf("%d from %.1f s to %.1f s: %s", e.Count, e.FirstS, e.LastS, e.Text))
	}
	var text strings.Builder
	if err := readme.Execute(&text, r); err != nil {
		return err
	}
	write := func(name string, lines ...string) error {
		return record.WriteFile(filepath.Join(f.Folder, name), []byte(strings.Join(lines, "\n")+"\n"))
	}
	return errors.Join(write("README.md", strings.TrimSpace(text.String())), write("command.sh", "#!/bin/sh", f.Command), os.Chmod(filepath.Join(f.Folder, "command.sh"), 0o755),
		write("original.faults", lines(f.original.Script)...), write("reduced.faults", r.Lines...))
}

// describeLoad says what the cluster was asked to do.
func describeLoad(a attempt) string {
	k := a.run.Knobs
	text := fmt.Sprintf("A new cluster of %s, with the durability `%s`, was sent %d requests per second, whether or not it answered.\n",
		plural(a.nodes, "node"), cmp.Or(a.run.Cluster.Durable, "unknown"), k.Rate)
	switch {
	case k.Workload == workload.Kubernetes:
		text += fmt.Sprintf("They were conditional updates, gets, lists and lease renewals of %s, which the client also watched.\n", plural(int(k.Keys), "object"))
	case k.Reads > 0:
		text += fmt.Sprintf("Of these, %.0f%% read one of %s, and the others wrote a unique value of %d bytes.\n", 100*k.Reads, plural(int(k.Keys), "key"), k.Size)
	default:
		text += fmt.Sprintf("Each wrote a unique value of %d bytes.\n", k.Size)
	}
	return text + "Where the client can address single nodes, it also sent a few requests to each, and polled its status."
}

func lines(script fault.Script) []string { return strings.Split(script.String(), "; ") }

// indent makes text a code block.
func indent(text string) string {
	return "    " + strings.NewReplacer("\n", "\n    ", "\r", "").Replace(strings.TrimSpace(text)) + "\n"
}
