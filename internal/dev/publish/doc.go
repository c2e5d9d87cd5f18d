// Package publish generates the tables of README.md and the pages of results, and their charts,
// from a folder of figures. It refuses held-out conditions that are also in the fit. Published
// records keep their diagnosis, but not its observed series. A rate that an older version stored
// is shown as an unconfirmed candidate.
//
// scripts/measure.sh fills that folder, in the steps that docs/recheck.md lists.
package publish
