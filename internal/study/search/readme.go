package search

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"raftrig/fault"
	"raftrig/internal/option"
	"raftrig/record"
)

var meanings = map[string]string{
	"writes":       "Every node must have applied each acknowledged write exactly once, and no refused write.",
	"replicas":     "Nodes at the same log index must have the same state.",
	"history":      "The reads and writes of each key must be linearizable.",
	"watches":      "A watch must deliver every event once and in order.",
	"leases":       "A lease must last as long as the cluster has promised.",
	"serves":       "A connected majority must serve requests.",
	"keeps-leader": "A follower that returns must not depose a healthy leader.",
	"recovers":     "No node may crash by itself, or fail to return after a fault.",
}

const readme = `# %s: %s

%s raftrig observed this instead:

%s
A search with seed %d found it in round %d, after %.0f s.%s

## Reproducing it

This is the shortest fault script that provoked it, with %d of the original %s. The script %s.
Times count from the start of the load. The words leader and follower are resolved when a step begins.

%s
This command runs it on fresh clusters, up to ten times, and exits with status 1 at the first violation:

%s
This command does the same with the original script:

%s
## Files

| file | content |
|---|---|
| command.sh | The first command above. |
| original.faults, reduced.faults | The two scripts. |
| original/, reduced/ | A run of each script that failed. The second exists if a step could be removed. |

Each run has these files:

| file | content |
|---|---|
| NAME.json | The record. Under "faults" it has the nodes and the times of each step, under "cluster" the servers' settings, and under "proof" the checks. |
| NAME.history.gz | The clients' operations, if they were recorded. "raftrig record history NAME.json" checks them again. |
| NAME.html | A diagram of the conflicting operations, if the history is not linearizable. |
| NAME.evidence.txt | The events behind a violation of a watch or a lease. |
| NAME.svg | Throughput, latency and faults over time. |
| NAME.logs/ | The nodes' logs. |
`

// describe writes a finding's README, command and scripts.
func (s *Search) describe(f *Finding) error {
	options := []string{"REPEATS=10", "FAIL_ON=" + f.Property}
	if f.release != "" {
		options = append(options, option.ServerVersion+"="+f.release)
	}
	command := func(r Round) string { return s.Runner.Command(r, options...) }
	f.Script, f.Command = f.reduced.Script.String(), command(f.reduced)
	caveat := ""
	if f.Corruption {
		caveat = " The script damages the files of one node, which Raft itself does not promise to survive."
	}
	text := fmt.Sprintf(readme, s.result.subject(), f.title(), meanings[f.Property], indent(f.Text), s.Seed, f.Round, f.DetectedS, caveat,
		len(f.reduced.Script), plural(len(f.original.Script), "step"), f.reproducibility(), indent(lines(f.reduced.Script)), indent(f.Command), indent(command(f.original)))
	write := func(name, text string) error { return record.WriteFile(filepath.Join(f.Folder, name), []byte(text)) }
	return errors.Join(write("README.md", text), write("command.sh", "#!/bin/sh\n"+f.Command+"\n"), os.Chmod(filepath.Join(f.Folder, "command.sh"), 0o755),
		write("original.faults", lines(f.original.Script)), write("reduced.faults", lines(f.reduced.Script)))
}

func lines(script fault.Script) string { return strings.ReplaceAll(script.String(), "; ", "\n") + "\n" }

// indent makes text a code block.
func indent(text string) string {
	return "    " + strings.NewReplacer("\n", "\n    ", "\r", "").Replace(strings.TrimSpace(text)) + "\n"
}
