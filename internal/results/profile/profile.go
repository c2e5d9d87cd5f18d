// Package profile finds the options by which a run departs from the stock or tuned profile.
package profile

import (
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/record"
)

// neutral options select the profile, the build, the durability, the load, or the place and access of the servers.
// Any other option of a server, also one of a user's Makefile, may change its performance.
var neutral = strings.Fields(`PROFILE STOCK FRONTEND APPLY RAFT_GROUPS DURABLE DATA_DIR UNTIMED PRODUCTS SERVER_VERSION SERVER_BIN SERVER_CMD JAVA SHM LOG_SPACE
	DATA SYNC FSYNC KEEP ARCHIVE_DIR CACERT CERT KEY LOGIN MONITOR_AT`)

// Departures returns the options, as NAME=value, by which a cluster departs from its profile.
// A value that the record omits is left out.
func Departures(c record.Cluster) (options []string) {
	for _, option := range c.Options {
		name, _, _ := strings.Cut(option, "=")
		restatesDefault := option == "ELECTION_TIMEOUT=2s" && c.Setting(record.Profile) != record.Stock
		if !slices.Contains(neutral, name) && !isPort(name) && !selectsBuild(name) && !restatesDefault {
			options = append(options, strings.TrimSuffix(option, "="))
		}
	}
	return options
}

func isPort(name string) bool { return name == "PORT" || strings.HasSuffix(name, "_PORT") }

func selectsBuild(name string) bool {
	return slices.ContainsFunc(catalog.Products, func(p catalog.Product) bool {
		return slices.ContainsFunc(p.Options, func(o catalog.Option) bool { return o.Build && o.Name == name })
	})
}

// Modified begins the name of a profile from which a cluster departs.
const Modified = "modified "

// Name describes the settings of a cluster, such as "stock" or "modified stock".
func Name(c record.Cluster) string {
	profile := (&record.Run{Cluster: c}).Profile()
	if profile != record.Custom && Departures(c) != nil {
		return Modified + profile
	}
	return profile
}
