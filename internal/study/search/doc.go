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
// # Speed
//
// These are the faults that took effect per minute of a whole search with SEED=11 TIME_LIMIT=4m,
// once each on two cores of an AMD EPYC. The three serial searches of release aefe450 ran together,
// and left a quarter of the CPU time idle. That release does not count a transfer that times out.
//
//	product    aefe450  450cee1a  ratio  without transfers
//	etcd       22       67        3.1    3.1
//	nats       7.3      41        5.7    4.8
//	hashiraft  18       127       7.0    6.3
//
// etcd's search is limited by CPU time. On two cores of a 2.0 GHz Intel Xeon, its ratio is 2.8 (22
// against 62 and 63 in two searches).
//
// With PARALLEL_ROUNDS=auto, a round of a built-in JVM product counts as two cores. On an
// overloaded host, cold JVMs leave rounds in doubt: three of eight, for Aeron and Ratis.
//
// # Bugs that the track record lacks
//
// NATS #7545 (https://github.com/nats-io/nats-server/issues/7545) in 2.12.1: a loss after
// membership changes. Four generated scripts lost nothing. A removal never completed in two of
// them, which is only a doubt.
//
// hashicorp/raft #695 (https://github.com/hashicorp/raft/issues/695) in 1.8.0: logs diverge. Only
// a search of pauses on an overloaded host has hit it: see docs/bugs.md.
//
// hashicorp/raft #606 (https://github.com/hashicorp/raft/issues/606) in 1.7.0: a former leader's
// pre-vote is refused. The cluster recovers within three election timeouts, and the limit is ten.
//
// etcd #17529 in 3.5.2: a slow watch loses events. All three seeds lost events, but #18089 can have
// the same symptom.
//
// etcd #17780 and #19179, openraft #1802, RATIS-2136, NATS #7549 and #7567. They were not searched
// for.
//
// # Searches of the default releases
//
// docs/bugs.md has the command and the violations. The searches of 19 or 20 rounds had
// PARALLEL_ROUNDS=2 on an overloaded host. Aeron and Ratis ran one round at a time on an idle host.
// No round was in doubt. One round of SOFAJRaft injected nothing, because its cold JVMs had no
// leader.
//
//	release                         rounds  faults  rounds with a violation
//	Aeron 1.51.0                    3       12      0
//	braft ab0017f                   19      178     0
//	dragonboat v4.0.0-076c7f6497dc  20      182     0
//	etcd v3.7.5                     29      329     0
//	etcd raft v3.7.0                20      183     0
//	hashicorp/raft v1.8.0           60      554     1
//	SOFAJRaft 1.4.1                 9       55      0
//	nats-server v2.15.3             37      231     3
//	openraft 0.9.26                 20      178     0
//	raft-rs 0.7.0                   20      190     0
//	Apache Ratis 3.3.0              3       15      2
package search
