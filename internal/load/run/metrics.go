package cli

import (
	"context"

	"raftrig/loadgen"
	"raftrig/loadgen/metrics"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// serve the live figures where the nodes see this host; nil without METRICS.
func (k *knobs) serve(product string, nodes []loadgen.NodeStatus) (*metrics.Server, error) {
	if k.metrics == 0 {
		return nil, nil
	}
	own, err := sock.Own(nodes[0].Addr)
	if err != nil {
		return nil, err
	}
	return metrics.Listen(own, k.metrics, product, k.Mode.String())
}

// leadersTold is dial, with the server told who leads.
func leadersTold(figures *metrics.Server, dial func(loadgen.Wiring) (loadgen.Client, error)) func(loadgen.Wiring) (loadgen.Client, error) {
	return func(w loadgen.Wiring) (loadgen.Client, error) {
		note := w.Event
		w.Event = func(e record.Event) {
			switch e.Kind {
			case record.Leads:
				figures.Leader(e.Node, e.Term)
			case record.Lost:
				figures.Leader(0, 0)
			}
			note(e)
		}
		return dial(w)
	}
}

// lastScrape ends the server when Prometheus has what came of the run.
func lastScrape(ctx context.Context, figures *metrics.Server, live *live) {
	if figures.Waits() && !live.json {
		live.note("waiting for a final Prometheus scrape; Ctrl-C exits now")
	}
	figures.Close(ctx)
}
