// Package faultrun carries out a script of faults while a load runs, and measures what each of them cost.
//
// A [Run] injects and undoes the faults, and polls the nodes meanwhile: who leads, who has caught up,
// and when steady state returns. [Cost] takes the rest from the requests themselves after the load.
//
// # Parts
//
// [New] connects the parts of a run. Some keep what is known:
//
//   - timeline has the execution of each step, and so what is in effect on which node.
//   - clusterView has what the polls have shown, loadMonitor how requests were served, and
//     steadyState combines the two.
//   - exitLog, snapshotLog and dataLoss have the side effects of the steps.
//   - evidenceSource translates all of that for the liveness check.
//
// The others act:
//
//   - driver steps through the script, at the times that schedule decides.
//   - injector injects and undoes faults, and changer starts each membership change.
//   - poller polls the nodes, and tracker times the recovery from a fault by their answers.
//   - supervisor and restarter bring back the nodes that exit or stay silent.
//   - recoveryCheck waits for the nodes after the load.
//
// # Goroutines
//
// The parts have no locks. From [Run.Start] until the script has ended, the goroutine of the eventLoop
// owns all of their state, and afterwards the caller of [Run.CheckRun] does. Whatever blocks runs on a
// worker, which gets a copy of the state that it needs, and posts its results back to the loop. Workers
// share only what says that it is safe for concurrent use, such as limits, hosts and the [Roster].
//
// # Steps
//
// A step begins once the previous one is in force. A wait step waits for a leader for at most 10 s and
// two election timeouts. During another fault or without a warm-up, the next step waits at most 1 s
// for a transfer, unless it waits for steady state. A transfer that the leader works on for over half
// an election timeout counts as made even if it fails, except in the default script.
//
// The nth power-off of a run has the slow disks of the nth round of raftrig power. If the step names
// none of those nodes, the disks of all its nodes stall. A stalled majority restarts first, and the
// others follow once it has a leader.
//
// An exit before the first step has no fault as its cause, and makes the run INVALID. So does a
// membership change that no step made. On an existing cluster that is checked only for etcd, if it
// permits listing its members.
//
// # Slow clusters
//
// The times on this page are those of a cluster without [Delays]. With them, each timeout, the time that
// steady state must last and the lag that a follower may have grow by three replication steps.
//
// # Steady state
//
// If servers that cannot list their writes refused requests in most seconds before the first step, then
// twice their worst share, but at most half, counts as no errors. A run normally ends when steady state
// has returned. Without a warm-up, as in the search, it takes two shortcuts:
//
//   - If the cluster did not sustain the rate before the first step, steady state ignores latency and
//     errors.
//   - A dense script never waits for steady state, and two or more of its steps begin during an
//     election or an earlier fault. Its run polls the nodes only every 100 ms, and ends at the latest
//     when they have been in service for 5 s.
//
// # Nodes that do not recover
//
// A node that does not respond for half of the limit for its return is restarted, but not before the
// liveness check can judge its silence. The script waits up to 3 more minutes for that. With UNTIMED=1,
// as in a search, a node that is starved or still catching up gets those minutes too, and the
// run records no signals for the diagnosis.
package faultrun
