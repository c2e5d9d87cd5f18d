package run

import (
	"fmt"

	"raftrig/loadgen"
	"raftrig/record"
)

// connectionQueueNote returns a note if requests mostly waited in the client, because the product
// limits its connections. The servers' signals cannot show that queue.
func connectionQueueNote(run *record.Run, p loadgen.Product) string {
	if p.MaxConns <= 0 || !queuedMostly(run) {
		return ""
	}
	return fmt.Sprintf("requests waited in the client for a connection, of which it had %d: "+
		"raise CONNS if the server handles more at once", run.Knobs.Conns)
}

func queuedMostly(run *record.Run) bool {
	queued := 0
	for _, s := range run.Series {
		if s.InFlight > int64(run.Knobs.Conns) {
			queued++
		}
	}
	return 2*queued > len(run.Series)
}
