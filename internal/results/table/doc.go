// Package table is the result of a command: figures that keep their samples until they are printed.
//
// A [Figure] is declared once, with its key, heading, unit and format, and how runs measure it. A [Value] is that
// figure as some runs have measured it. A [Table] has rows of settings, each followed by cells of values, and a
// [Chart] plots the same values.
//
// [Further] is the one list of the figures that every result shows of a run beside its own, such as the
// percentiles that the run's SLO bounds. A figure that any run has is added there and nowhere else.
//
// A Table is a block of a render.Document, so text, Markdown and CSV follow from it. Tables and charts contain
// no functions that printing needs, so package saved stores them as they are, and the report page shows them
// without knowing the command that made them.
package table
