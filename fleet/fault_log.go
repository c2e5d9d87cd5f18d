package fleet

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/fleet/internal/inject"
	"raftrig/fleet/internal/output"
	"raftrig/internal/text/crash"
)

// failureLogLines is how much of a log is kept for a node that did not recover: enough
// for the message above a short stack trace.
const failureLogLines = 30

// LogTail implements fault.LogReader.
func (m maker) LogTail(ctx context.Context, node int) []string {
	if node < 1 || node > len(m.inv.Nodes) {
		return nil
	}
	return crash.Tail(m.lastLines(ctx, m.inv.Nodes[node-1], inject.ExitLogLines), failureLogLines)
}

func (m maker) lastLines(ctx context.Context, n Node, lines int) []string {
	var log output.Tail
	_ = m.log(ctx, n, lines, false, &log) // a part is better than nothing
	return output.LastLines(log.Bytes(), lines)
}

// recentBytes bounds what is kept of a node's logs.
const recentBytes = 4 << 20

// recentLogs prints the end of each file that has changed within $1 seconds, by its own host's
// clock, and a form feed after it.
const recentLogs = `since=$(($(date +%s) - $1)); shift
for log; do
	if [ -f "$log" ] && [ "$(stat -c %Y "$log")" -ge "$since" ]; then tail -n 20000 "$log"; printf '\n\f\n'; fi
done`

// RecentLogs implements fault.RecentLogReader.
func (m maker) RecentLogs(ctx context.Context, within time.Duration) map[int][]string {
	argv := []string{"sh", "-c", recentLogs, "sh", strconv.Itoa(int(within.Seconds())), "{dir}.log.2", "{dir}.log.1", "{dir}.log"}
	texts, _ := each(m.inv.Nodes, func(n Node) (string, error) {
		var text []byte
		_ = m.printLog(ctx, n, argv, false, output.WriterFunc(func(b []byte) (int, error) { // a part is better than nothing
			if text = append(text, b...); len(text) > 2*recentBytes {
				text = slices.Clone(text[len(text)-recentBytes:])
			}
			return len(b), nil
		}))
		return string(text), nil
	})
	files := map[int][]string{}
	for i, text := range texts {
		if text != "" {
			files[m.inv.Nodes[i].ID] = strings.Split(strings.TrimSuffix(text, "\n\f\n"), "\n\f\n")
		}
	}
	return files
}
