// Package race searches for the best combination of a few settings, with few runs and much noise.
// It makes no runs itself: it names the next candidate, and takes that run's score. A score is the
// logarithm of the goal's figure, signed so that higher is better.
//
// # The race
//
// Runs are made in rounds, in which each candidate runs once in a shuffled order. The first round has
// the starting point, every single change, and up to three candidates that change all settings at
// once, which find settings that help only together. Each later round keeps the few candidates that
// may still be the best, and adds neighbors of the leader: with the best value of every setting, with
// one change fewer, or with one other value. It also simplifies a faster candidate that has too many
// changes to lead.
//
// The candidates that return in a round show how the host's speed has drifted since their last run,
// and how much equal runs vary. Scores are corrected for that drift. Each change must pay for itself
// by a margin that grows with the noise, so the leader has few changes.
//
// # The confirmation
//
// The best of many noisy candidates looks better than it is, so the race's figures support no
// claim. A [Confirmation] compares its leader with the starting point on fresh pairs of runs, by the
// signed-rank test and the stopping rule of package stats. It tests one hypothesis, chosen before its
// runs, so the number of candidates does not raise its false-positive rate.
package race
