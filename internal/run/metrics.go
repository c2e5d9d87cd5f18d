package run

import (
	"context"
	"time"

	"raftrig/internal/run/metrics"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// serveMetrics serves the live figures to Prometheus, on the address at which the node at nodeAddr
// sees this host. It returns nil if port is 0. The server lasts until the cleanups run, so that the
// finished record's results can be scraped too.
func serveMetrics(ctx context.Context, port int, nodeAddr string, mode loadgen.Mode, console *console, cleanups *cleanupStack) (*metrics.Server, error) {
	if port == 0 {
		return nil, nil
	}
	own, err := sock.Own(nodeAddr)
	if err != nil {
		return nil, err
	}
	server, err := metrics.Listen(own, port, console.product, mode.String())
	if err != nil {
		return nil, err
	}
	cleanups.add(func() {
		if server.Waits() && !console.json {
			console.note("waiting for a final Prometheus scrape; Ctrl-C exits now")
		}
		server.Close(ctx)
	})
	return server, nil
}

// checkMetricsPort returns the error that serveMetrics would.
func checkMetricsPort(ctx context.Context, port int, nodeAddr string, mode loadgen.Mode, console *console) error {
	var cleanups cleanupStack
	defer cleanups.run()
	_, err := serveMetrics(ctx, port, nodeAddr, mode, console, &cleanups)
	return err
}

// metricsObserver keeps a server's figures current. The server may be nil.
func metricsObserver(server *metrics.Server) observer {
	if server == nil {
		return observer{}
	}
	return observer{
		planned:  server.Run,
		second:   server.Second,
		interval: func(_, _ time.Time, h loadgen.Histograms) { server.Interval(h.Latency, h.Lag) },
		event: func(e record.Event) {
			switch e.Kind {
			case record.Leads:
				server.Leader(e.Node, e.Term)
			case record.Lost:
				server.Leader(0, 0)
			}
		},
	}
}
