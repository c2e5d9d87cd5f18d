// Package derive is the contract of a built-in product's rules: the settings and limits that follow
// from its options, its release and the round trip, and that would take arithmetic in a Makefile.
//
// Rules are optional. docs/product-reference.md says how to add them.
package derive

import (
	"raftrig/internal/option"
	"raftrig/record"
)

// Placeholder is the word of SERVER_CMD and BESIDE_CMD that derived flags replace.
const Placeholder = "{derived}"

// Rules derive a product's settings for one configuration.
type Rules func(Cluster) Settings

// Cluster is a configuration of a product.
type Cluster struct {
	// Options include the Makefile's defaults.
	Options option.Set
	// Delays has no Sync unless the nodes sync their logs.
	Delays
	// Stock is set for PROFILE=stock.
	Stock bool
	// Version is the selected or default release, for catalog.Versions.Contains. It is empty for a
	// product whose releases raftrig cannot fetch.
	Version string
	// Accepts reports whether the server has a flag. One that the user gives as SERVER_BIN may not.
	Accepts func(flag string) bool
}

// NewCluster returns what the options say about a cluster.
func NewCluster(options option.Set) Cluster {
	c := Cluster{Options: options, Stock: options.Text(option.PROFILE) == record.Stock, Accepts: func(string) bool { return true }}
	c.Delays, _ = ReadDelays(options)
	if options.Text(option.DURABLE) != record.Synced {
		c.Sync = 0
	}
	return c
}

// Settings are the result of a product's rules.
type Settings struct {
	// ServerFlags and BesideFlags replace the Placeholder.
	ServerFlags, BesideFlags []string

	// The others stand for UNSUPPORTED, WINDOW_WRITES, WINDOW_SETTINGS and SHM_MIB of common.mk.
	// Setting such a variable overrides the rules.
	Unsupported    string
	WindowWrites   int
	WindowSettings string
	ShmPerNodeMiB  int
}
