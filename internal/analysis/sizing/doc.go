// Package sizing says what a node needs for a load, and whether that load meets an SLO. It starts nothing.
//
// A [Series] selects one product's runs, and [Series.Size] turns their records into the answer. Where the
// hosts cannot carry the load, the runs have a share of the groups at the same rate per group, and the
// answer is an estimate from the two largest shares. docs/sizing.md describes the method, and
// internal/dev/sizingtrial scores it. A change to the estimate requires a new trial.
package sizing
