package rig

import (
	"context"
	"slices"

	"raftrig/internal/option"
)

// searchOptions select a search of Prometheus.
var searchOptions = []option.Key{option.PROMETHEUS, option.PROMETHEUS_HEADERS, option.SINCE, option.UNTIL, option.MATCH}

// searchPrometheus has a client program search Prometheus from this host. typed has only the options of the
// command line: the LOGIN and the certificates in .env are the cluster's, and must not go to another server.
func searchPrometheus(ctx context.Context, s Streams, root, program string, typed option.Set) error {
	argv := slices.Concat([]string{program, "diagnose"}, s.IfJSON(resultFlag), typed.Args(searchOptions...),
		typed.Args(option.CACERT, option.CERT, option.KEY, option.LOGIN),
		typed.Args(option.ENDPOINTS, option.MONITOR_AT, option.MEASURE, option.RATE, option.SIZE)) // which the client refuses
	if value := typed.Text(option.FOREIGN); value != "" {
		argv = append(argv, "-foreign="+value)
	}
	return s.ToResult().run(ctx, command{argv: argv, dir: root})
}
