package fleet

import (
	"context"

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
