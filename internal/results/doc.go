// Package results computes latency, throughput, CPU time and failover time from records.
// Every output presents its values, and derives none of its own. TestOutputsAgree checks that.
//
// A figure takes one path from a run to an output:
//
//  1. A run gives a [Sample]: a number with its bound. [Requests.Sample] takes a percentile from a record,
//     and ladder.Row.LatencySample from the CSV row that was written from it.
//  2. [Pool], or a figure's own rule, combines the samples of repeated runs into a [Value].
//  3. Package table joins the value to the figure's key, unit and format, in the cell of a table or the point of a chart.
//  4. Package render prints the table, and package saved stores it with its charts for the report page.
//
// A command declares the figures that only it has. Those that all commands show of a run are listed in table.Further.
//
// A [Value] is the median of its samples. It is exact, a bound, or unknown if it has no samples.
// docs/runs.md says when it is a bound. Only exact values from warm runs are ranked.
//
//   - Latency has a sample per run with enough requests.
//   - Throughput and CPU time per request have a sample per run. CPU time is never a bound.
//   - The ceiling has a sample per search, which is its fastest VALID step.
//   - Failover time has a sample per step that killed only the leader, with no other fault in effect.
//
// Records name no plan, so runs made with client count like those of compare. The searches for a
// ceiling are therefore reconstructed from the closed-loop runs: each run joins the most recent
// search that has no step with its number of outstanding requests yet, or else begins a new one.
//
// Sweeps and ab work from CSV rows, which need no records. Their outputs list the bounds, but the
// comfort zone and the significance test use the latencies as measured.
package results
