// Package detect measures how often a run reports each planted bug, and how often it
// raises a false alarm on a correct cluster. docs/detection.md has the results.
//
// Each trial has its own network namespace, so trials run concurrently. Unexpected runs are kept
// in results/detect. bin/detect -only NAMES selects bugs, or commands such as power.
//
// make detect fails if a bug is detected in fewer than 9 of 10 runs, or on any false alarm.
//
// # Trials of the check
//
// A trial is one run of the unmodified client on a fresh three-node etcdraft cluster, with
// DURABLE=written, a 500 ms election timeout and a snapshot every 200 entries. The client offers
// 100 req/s while the leader is partitioned, paused and killed; frozen-follower runs without
// faults. A run counts as a detection only if the bug logged that it took effect, and the check
// named the right node. An INVALID verdict for CPU contention is neither a detection nor a false
// alarm, and a run whose faults could not be injected is repeated up to three times.
//
// Two trials keep a core busy. With more of them, a bug whose window is short may not trigger.
//
// The bugs reproduce a report's behavior or symptom, not its code path. For three of them a race
// is made wider.
//
// # Trials of the commands
//
// A trial executes faults, soak or power on a mutant, with the default script or, for soak, a
// random seed. The variable commands has the options that differ from the defaults. A detection
// requires a reported violation and a failing exit status. Only soak has to find stale-suffix,
// because faults misses it when a snapshot precedes each restart.
//
// A run of faults takes about 6 minutes and up to about 1 GB of memory, so at most one per 2 GiB
// runs at a time. The published table is from bin/detect -only faults,soak,power, with up to 12
// trials at a time and -rounds 2 for soak.
//
// # Outside trials of the search
//
// This package does not run these trials; docs/detection.md has their scores, which are
// model-labelled.
//
// At release aefe450, five releases with a published bug each were chosen before any run. The
// random search ran on each for its default 10 minutes, on two overloaded cores. It found the
// target in 1 of 5, missed the other four again on a quiet host, and reported no false violation.
// The finding is attributed by symptom and release. Some cases are not named, so that they can test
// later searches.
//
// The bugs of the second trial were chosen after the generator was frozen at 54629e1f, by a model
// that had not seen it. It also fixed the symptoms in advance. Except for the first, it inferred
// from the fix that the release is affected. Each release gets one search with the command of
// docs/bugs.md and seed 11, on two cores. Each search also had other violations, of which the two
// in NATS are not traced. #18810 requires a full or failing disk, which a default search lacks.
//
// etcd #13466 (https://github.com/etcd-io/etcd/issues/13466) in 3.5.0 counts as found if a
// restarted node panics with "unexpected removal of unknown remote peer". It was found after 6:40.
//
// etcd #18810 (https://github.com/etcd-io/etcd/issues/18810) in 3.5.6 counts as found if a node
// dies of a nil pointer after a defragmentation that failed on the disk. It was missed.
//
// etcd #20271 (https://github.com/etcd-io/etcd/issues/20271) in 3.5.6 counts as found if a node's
// database is damaged after a defragmentation during an incoming snapshot. It was missed.
//
// etcd #15090 (https://github.com/etcd-io/etcd/issues/15090) in 3.5.6 counts as found if a node
// with a torn last record cannot start: "wal: max entry size limit exceeded". It was missed.
//
// NATS #6943 (https://github.com/nats-io/nats-server/pull/6943) in 2.11.4 counts as found if a
// replica without disk faults diverges or stays behind, and logs "last sequence mismatch" after a
// catch-up across a change of leader. It was missed.
//
// In the second trial, the searches of etcd 3.5.0, etcd 3.5.6 and NATS 2.11.4 injected 407, 794 and
// 340 faults.
//
// # The outside trial of descriptions
//
// With the format frozen at d88b47f2, a model that had only the manual described Nomad 1.11.3. The
// conformance test, a run and a fault script passed at the first attempt. Of the mistakes planted
// in its Makefile, three got a misleading error and one got none. The search ended undecided,
// because Nomad could not restart after an early power failure.
//
// # Read levels
//
// For the stale reads in docs/safety.md, each level of each product had one run that partitions or
// pauses the leader, usually twice each. braft had LEASE=1 for its lease reads. The verify-leader
// reads of hashiraft were stale only with delayed replies.
package detect
