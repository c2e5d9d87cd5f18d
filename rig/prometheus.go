package rig

import (
	"slices"

	"raftrig/internal/option"
)

// searchOptions select a search of Prometheus.
var searchOptions = []option.Key{option.PROMETHEUS, option.PROMETHEUS_HEADERS, option.SINCE, option.UNTIL, option.MATCH}

// recalls reports whether diagnose was given one of them.
func (c *call) recalls() bool {
	return option.PROMETHEUS.Row().Of(c.Name) && slices.ContainsFunc(searchOptions, c.options.Has)
}

// recall has the client search Prometheus from this host. It takes options only from the command
// line: the LOGIN and the certificates in .env are the cluster's, and must not go to another server.
func (c *call) recall() error {
	line := c.line()
	argv := slices.Concat([]string{c.desc.Client.Program, "diagnose"}, c.IfJSON(resultFlag), line.Args(searchOptions...),
		line.Args(option.CACERT, option.CERT, option.KEY, option.LOGIN),
		line.Args(option.ENDPOINTS, option.MONITOR_AT, option.MEASURE, option.RATE, option.SIZE)) // which the client refuses
	if value := line.Text(option.FOREIGN); value != "" {
		argv = append(argv, "-foreign="+value)
	}
	return c.ToResult().run(c.ctx, command{argv: argv, dir: c.Root})
}
