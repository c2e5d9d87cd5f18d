package search

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/results"
	safe "raftrig/internal/run/safety"
	"raftrig/internal/system/private"
	"raftrig/internal/text/plural"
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
	// Evidence, Timeline and Log have the client's clock times.
	Evidence, Timeline, Log []string

	Seed    uint64
	Steps   int
	Reduced bool
	// NeedsOwner means that the command requires files or values that the folder omits.
	NeedsOwner bool
	Private    string
}

// describe writes a finding's README, command and scripts.
func (s *Search) describe(f *Finding) error {
	options := []option.Var{option.REPEATS.To(10), option.FAIL_ON.To(f.name())}
	if f.release != "" {
		options = append(options, option.SERVER_VERSION.To(f.release))
	}
	a := f.reduced
	f.Script, f.Command = a.Script.String(), s.Runner.Command(a.Round, options...)
	r := report{Finding: f, Subject: s.result.subject(), Title: f.title(), Meaning: meanings[f.Property], Workload: describeLoad(a), RunFolder: "original",
		OriginalSteps: plural.Count(f.original.steps(), "step"), OriginalCommand: s.Runner.Command(f.original, options...), Reproducibility: f.reproducibility(),
		Commit: record.Commit, Lines: lines(a.Script), Seed: s.Seed, Steps: a.steps()}
	if r.Reduced = r.Command != r.OriginalCommand; r.Reduced {
		r.RunFolder = "reduced"
	}
	script := []string{"#!/bin/sh", f.Command}
	r.Private, r.Evidence, r.Log = private.Folder, evidence(filepath.Join(f.Folder, r.RunFolder)), logLines(a.run)
	if c, ok := s.Runner.(Commands); ok && c.needsOwner() {
		own, err := c.saveOwnScript(f.Folder, a.Round, options...)
		if err != nil {
			return err
		}
		r.NeedsOwner, script = true, slices.Insert(script, 1, own...)
	}
	r.Observed = strings.Split(a.symptoms[slices.IndexFunc(a.symptoms, f.alike)].Text, "; ")
	for _, step := range a.run.Faults {
		if len(step.Nodes) > 0 && step.Status() != record.FaultNotInjected {
			r.Timeline = append(r.Timeline, a.run.Started.Add(time.Duration(step.BegunAtS[0]*1e9)).Format("2006-01-02 15:04:05.000 MST  ")+safe.StepText(a.run, step))
		}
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
	return errors.Join(write("README.md", strings.TrimSpace(text.String())), write(scriptName, script...), os.Chmod(filepath.Join(f.Folder, scriptName), 0o755),
		write("original.faults", lines(f.original.Script)...), write("reduced.faults", r.Lines...))
}

// evidence returns the start of the file that has the operations or events behind a run's violation.
func evidence(dir string) []string {
	const maxLines = 40
	names, _ := fs.Glob(os.DirFS(dir), "*"+safe.EvidenceExtension) // the pattern is valid
	if names == nil {
		return nil
	}
	text, _ := os.ReadFile(filepath.Join(dir, names[0])) // the README can do without it
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(all) > maxLines {
		return append(all[:maxLines], "... "+names[0]+" has the rest")
	}
	return all
}

// logLines returns what a run has quoted from its servers' logs.
func logLines(run *record.Run) []string {
	if run == nil || run.Diagnosis == nil {
		return nil
	}
	return results.Map(run.Diagnosis.Log, func(l record.LogLine) string { return diagnosis.LogText(l, false) })
}

// describeLoad says what the cluster was asked to do.
func describeLoad(a attempt) string {
	k := a.run.Knobs
	text := fmt.Sprintf("A new cluster of %s, with the durability `%s`, was sent %d requests per second, whether or not it answered.\n",
		plural.Count(a.nodes, "node"), cmp.Or(a.run.Cluster.Durable, "unknown"), k.Rate)
	switch {
	case k.Workload == workload.Kubernetes:
		text += fmt.Sprintf("They were conditional updates, gets, lists and lease renewals of %s, which the client also watched.\n", plural.Count(int(k.Keys), "object"))
	case k.Reads > 0:
		text += fmt.Sprintf("Of these, %.0f%% read one of %s, and the others wrote a unique value of %d bytes.\n", 100*k.Reads, plural.Count(int(k.Keys), "key"), k.Size)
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
