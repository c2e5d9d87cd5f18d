package diagnosis

import (
	"fmt"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// shownErrors are the commonest errors that an answer names.
const shownErrors = 3

func errorsText(all []evidence.ErrorCount) string {
	return strings.Join(results.Map(all[:min(len(all), shownErrors)], func(c evidence.ErrorCount) string {
		return fmt.Sprintf("%.0f of %.60q on %s", c.Count, c.Name, named(c.Nodes))
	}), ", ")
}

// rejections finds many requests that get one client error. Every cluster has a few, as for an expired lease.
func rejections(e evidence.Evidence) []finding {
	// Many are at least minRejected, and one for every servedPerRejected that succeed. Empirical.
	const minRejected, servedPerRejected = 10, 50

	errors, window := e.Requests.Errors(signals.RejectedRequests), e.Signals.Window()
	served := e.Replication.Written(window)
	for _, n := range e.Members.Nodes {
		served += e.Signals.Increase(signals.Reads, n, window)
	}
	if len(errors) == 0 || errors[0].Count < max(minRejected, served/servedPerRejected) {
		return nil
	}
	return only(found(RequestsRejected, errors[0].Nodes, "the servers rejected requests: %s", errorsText(errors)).
		because("they served about %.0f others", served).withPriority(memberPriority(e)))
}
