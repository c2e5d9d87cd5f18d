// Package study is the runner of all commands that make several runs. A [Strategy] selects the next
// run and returns the result; a [Plan] does everything else, in the same way for all of them:
//
//   - Subjects are built before the first run, and their runs are interleaved.
//   - Servers that start slowly are warmed up by the client that measures them.
//   - Each finished run enters the journal, so the same command resumes. Other settings or builds are refused.
//   - An unfinished plan of another release keeps its records, and starts again.
//   - Once a plan has reported all of its results, the same command starts over.
//   - A run whose stored result is gone is made again, unless it found a safety violation.
//   - A safety violation, or a build that changes between runs, ends that subject.
//   - The result is saved for the report page, without the names of hosts.
//   - A subject without a VALID run, or with a fault step that was not made, is no success.
//
// Each command is a [Func] in a folder of its own, and package commands lists them. A [Subject] is
// one thing that is compared: a product, or a side of ab. Journal entries, identities and failures are kept per
// subject, so a further dimension of a comparison is a field of Subject that becomes part of its name.
//
// Most commands know their runs beforehand. They list them as the cells of a [Grid], which is then
// their Next, Add and Ahead. Only the searches (edge, choose, tune and sizing), the sequential test of ab,
// and power, whose rounds end with the first loss, select each run themselves.
//
// A strategy's state depends only on the results that it was given, so a plan resumes by replaying
// them from its [Journal]. sweep and faults also write each run to a CSV file, their [Sheet].
//
// A strategy lists its likely further runs with Ahead. The runner adds starts, pauses and JIT
// warm-ups to that estimate, and corrects it by each finished run. A terminal also gets the results
// so far. They have only figures, because a significance test that is repeated after every run
// exceeds its false-positive rate.
//
// With QUICK=1, [Default] selects a command's other defaults, and its plan has the name
// NAME-quick. Its report adds a quick.Note, which states the omissions and the uncertainty. Its
// records are marked, so that the report page does not pool them with others.
//
// The random search is no strategy. It runs faults once per round, so each round has its own plan
// and private fleet, and a saved command is the one that failed. Rounds run concurrently, but one
// goroutine generates and counts them.
//
// docs/design.md lists the steps that add a command. The tests of package commands then ask for an
// example command line, and check the rules above on it.
package study
