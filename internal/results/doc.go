// Package results computes latency, throughput, CPU time and failover time from records.
// Every output presents its values, and derives none of its own. TestOutputsAgree checks that.
//
// A [Value] is the median of its samples. It is exact, a bound, or unknown if it has no samples.
// Only exact values from warm runs are ranked.
//
//   - Latency has a sample per run with enough requests. It is a lower bound if, in half of the
//     runs, the percentile is among unacknowledged requests. It is an upper bound if, in half of
//     them, the host or the client was saturated or the client stalled.
//   - Throughput has a sample per run. It is a lower bound if a client was saturated, which it is
//     when any of its lanes had work for 95% of the window.
//   - The ceiling has a sample per search, which is its fastest VALID step. It is a lower bound if
//     some search did not level off, or saturated a host, the client or a link before it reached
//     the throughput of DISK.
//   - CPU time per request has a sample per run, and is never a bound.
//   - Failover time has a sample per step that killed only the leader, with no other fault in
//     effect. It is a lower bound if some observation ended before the cluster had recovered.
//
// Records name no plan, so runs made with client count like those of compare. The searches for a
// ceiling are therefore reconstructed from the closed-loop runs: each run joins the most recent
// search that has no step with its number of outstanding requests yet, or else begins a new one.
//
// Sweeps and ab work from CSV rows, which need no records. A row keeps its bounds in the column
// "bounds", and package swept pools rows by the same rule. Their outputs list the bounds, but the
// comfort zone and the significance test use the latencies as measured.
package results
