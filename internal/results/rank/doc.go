// Package rank groups runs by the roles that package record declares for their settings, and
// defines which products may be ranked together. See docs/rules.md.
//
// A record.Identity names everything that a run's figures depend on: load, pacing, nodes, hardware,
// durability, emulated conditions, server settings, and a build hash that changes only with the code.
// CSV files, benchmark lines and comparisons carry all of it.
//
// Package record declares each setting once: its option, its name in the identity, how a record
// gives its value, and its role.
//
//	role           runs that differ           examples
//	SplitsHosts    are from different fleets  CPU, cores, cluster size
//	SplitsTables   share no table             conditions, durability, reads
//	SplitsCharts   share no chart             kernel, pacing, lanes
//	SplitsRanks    are not ranked together    front end, profile, payload, keys, preload
//	SplitsRows     get their own labels       version, server settings, arrivals
//	SplitsRepeats  share no median            build, fault script, HISTORY
//	FollowsLoad    are repeats                warm-up, MAX_INFLIGHT
//
// Ranks are also split by the client's connections, where one per request counts as one value. A
// server with HTTP/1.1 is ranked with those that have one connection.
package rank
