package rig

import (
	"slices"
	"strings"

	"raftrig/internal/option"
)

// recallOptions go to the client, which refuses those of a running cluster.
var recallOptions = []string{"PROMETHEUS", "PROMETHEUS_HEADERS", "SINCE", "UNTIL", "MATCH", "CACERT", "CERT", "KEY", "LOGIN", "ENDPOINTS", "MONITOR_AT", "MEASURE", "RATE", "SIZE"}

// recalls reports whether diagnose was given an option of a search of Prometheus.
func (c *call) recalls() bool {
	return option.Lookup("PROMETHEUS").Of(c.Name) && slices.ContainsFunc(recallOptions[:5], func(name string) bool {
		value, _ := c.explicit(name)
		return value != ""
	})
}

// recall has the client search Prometheus from this host. It takes options only from the command
// line: the LOGIN and the certificates in .env are the cluster's, and must not go to another server.
func (c *call) recall() error {
	argv := append([]string{c.word("client"), "diagnose"}, c.IfJSON(resultFlag)...)
	for _, name := range recallOptions {
		if value, _ := c.explicit(name); value != "" {
			argv = append(argv, "-"+strings.ReplaceAll(strings.ToLower(name), "_", "-"), value)
		}
	}
	if value, _ := c.explicit("FOREIGN"); value != "" {
		argv = append(argv, "-foreign="+value)
	}
	return c.ToResult().run(c.ctx, command{argv: argv, dir: c.Root})
}
