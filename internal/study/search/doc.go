// Package search looks for violations with random fault scripts, and reduces the script that
// provokes one. Each round is an ordinary fault run, so the command that repeats it is the one
// that made it. The generator knows neither the server's version nor any earlier result.
//
// # Rounds
//
// Most durations and delays are drawn log-uniformly around the election timeout, and the options'
// values are drawn without replacement, so that a short search covers each. Of 20 rounds, this many
// have each schedule:
//
//   - 2: The leader gets its messages late, and a transfer or a pause replaces it meanwhile.
//   - 2: The leader is partitioned, and often paused too. It rejoins with entries that it must discard.
//   - 2: A node has delays, losses, a partition, or a slow CPU or disk. Transfers, pauses and crashes
//     overlap with that.
//   - 4: Short kills or power failures follow each other rapidly, often just after another step.
//   - 2: The kinds that the search has used least begin at random times.
//   - 3: The members change several times under faults, and removed nodes return with their old data.
//   - 2: Transfers are aimed at a dead or lagging follower, and then each node leads in turn.
//   - 2: A follower leaves and returns alone. A minority then stays down while the leader of the others
//     is disturbed.
//   - 1: One pause, partition or disk stall lasts 6 s or more.
//
// Some rounds end by killing all nodes, so that they restart from their own files. About a sixth add a
// spike of 10 s. Aeron's SIZE does not vary, because MTU limits it. After an interrupt, the rounds
// under way still finish their safety check, which can take a minute on a broken cluster.
//
// # Reduction
//
// A bug may not show in every run, so a reduction ends only after three passes without progress, or
// after 70% of its time. The remaining time is for the runs that measure how often the result
// reproduces.
//
// # Parallel rounds
//
// With PARALLEL_ROUNDS=auto, a round of a built-in JVM product counts as two cores. On an
// overloaded host, cold JVMs leave rounds in doubt.
package search
