// Package detect measures how often a run reports each planted bug, and how often it
// raises a false alarm on a correct cluster. docs/detection.md has the results.
//
// Each trial has its own network namespace, so trials run concurrently. Unexpected runs are kept
// in results/detect. bin/detect -only NAMES selects bugs, or commands such as power.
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
// runs at a time. The published table is from bin/detect -only faults,soak,power, with up to 8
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
// # Exit status
//
// make detect fails if a bug is detected in fewer than 9 of 10 runs, or on any false alarm.
package detect
