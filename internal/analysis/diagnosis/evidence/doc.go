// Package evidence turns the record of a run into the measurements from which package diagnosis
// reasons. It names no cause and words no answer.
//
// [Read] copies what was observed from a record, and leaves out the conditions that the run
// requested, so that no rule can confirm what it was told. [Observations.Derive] then builds the
// [Evidence], which has one field for each source, in this order:
//
//  1. The focus, which is the window or its slow part, and what the members, their CPUs, their disks
//     and the network did in it.
//  2. The [WritePath] through a quorum, and the [Baseline] latency that this path justifies.
//  3. The [Interruptions] of each node, and the [Workloads] of the cluster's clients.
//  4. The [Tail]: the periods with late requests, each with what coincided with it.
//
// Each step uses only earlier ones, and nothing changes once it is built. Queries have no side
// effects, and callers must not modify the slices and maps that they are given.
//
// # Terms
//
// A run sends load and measures its latency. A watch sends none, and has only what the servers
// report. The window is the measured time. A signal is a time series that is read about once per
// second, or once per scrape of a monitoring system. Nodes count from 1, and node 0 is raftrig's own
// process, the client. Times are in seconds, and count from the start of the window. A figure that
// was not observed is 0.
//
// A threshold that is called empirical has no derivation. Its only support is that the scenarios in
// the tests and the blind trial get the right answers with it.
package evidence
