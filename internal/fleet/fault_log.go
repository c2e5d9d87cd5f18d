package fleet

import (
	"context"
	"slices"
	"strings"

	"raftrig/internal/fault/inject"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/wire"
	"raftrig/internal/text/crash"
)

// failureLogLines is how much of a log is kept for a node that did not recover: enough
// for the message above a short stack trace.
const failureLogLines = 30

// LogTail implements fault.Hosts.
func (m maker) LogTail(ctx context.Context, node int) []string {
	if node < 1 || node > len(m.inv.Nodes) {
		return nil
	}
	return crash.Tail(m.lastLines(ctx, m.inv.Nodes[node-1], inject.ExitLogLines), failureLogLines)
}

func (m maker) lastLines(ctx context.Context, n inventory.Node, lines int) []string {
	var log output.Tail
	_ = m.log(ctx, n, lines, &log) // a part is better than nothing
	return output.LastLines(log.Bytes(), lines)
}

// recentBytes bounds what is kept of a node's logs.
const recentBytes = 4 << 20

// markLog prints the size of the log $1 with its predecessors, its own size, and its identity.
// That has the fraction of its time of birth, because a later log can reuse its inode within a second.
const markLog = `total=0
for log in "$1.2" "$1.1" "$1"; do size=$(stat -c %s "$log" 2>/dev/null) || size=0; total=$((total + size)); done
echo "$total $size $(stat -c %i-%.9W "$1" 2>/dev/null || echo none)"`

// recentLogs prints the end of what each file of the log $1 has received since the mark $2, and a
// form feed after it. A restart renames the log, and the next appends its end to the archive, which
// then has at most the marked total of older text.
const recentLogs = `after() (if [ -f "$1" ]; then tail -c "+$(($2 + 1))" "$1" | tail -n 20000; printf '\n\f\n'; fi)
set -- "$1" $2
case $4 in
"$(stat -c %i-%.9W "$1" 2>/dev/null)") after "$1" "$3" ;;
"$(stat -c %i-%.9W "$1.1" 2>/dev/null)") after "$1.1" "$3"; after "$1" 0 ;;
*) after "$1.2" "$2"; after "$1.1" 0; after "$1" 0 ;;
esac`

// MarkLogs implements fault.Hosts.
func (m maker) MarkLogs(ctx context.Context) map[int]string {
	return m.byNode(func(n inventory.Node) string {
		var text output.Tail
		_, _ = m.do(ctx, n, wire.Request{Verb: "run", Command: wire.Command{Argv: []string{"sh", "-c", markLog, "sh", "{dir}.log"}}, Stdout: &text})
		return strings.TrimSpace(text.String())
	})
}

// RecentLogs implements fault.Hosts.
func (m maker) RecentLogs(ctx context.Context, marks map[int]string) map[int][]string {
	texts := m.byNode(func(n inventory.Node) string {
		if marks[n.ID] == "" {
			return ""
		}
		argv := []string{"sh", "-c", recentLogs, "sh", "{dir}.log", marks[n.ID]}
		var text []byte
		_ = m.printLog(ctx, n, argv, output.WriterFunc(func(b []byte) (int, error) { // a part is better than nothing
			if text = append(text, b...); len(text) > 2*recentBytes {
				text = slices.Clone(text[len(text)-recentBytes:])
			}
			return len(b), nil
		}))
		return string(text)
	})
	files := map[int][]string{}
	for node, text := range texts {
		files[node] = strings.Split(strings.TrimSuffix(text, "\n\f\n"), "\n\f\n")
	}
	return files
}
