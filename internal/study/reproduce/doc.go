// Package reproduce repeats the reference harness's study, and reports the results beside
// the published ones.
//
// The products run with these settings. "Assumed" marks one that the reference does not state.
//
//   - braft: BURST=10 in the sweep, MAX_INFLIGHT=2000, WORKLOAD=compare-exchange, CACHE=1,
//     PIPELINE=4 and MAX_ENTRIES_SIZE=1024.
//   - openraft: BURST=1 in the sweep (assumed), and MAX_INFLIGHT=400.
//   - Aeron: BURST=10 in the sweep, and APPOINTED_LEADER=1. MAX_INFLIGHT is assumed: 1,000 in the
//     sweep, as the published latencies past the knee imply, and otherwise the reference's default
//     of a tenth of the rate, but at least 1,000.
//
// The client has the reference's single lane (LANES=1). On an EC2 fleet it spins (PACE=spin),
// and elsewhere only if it has a core to itself.
//
// On the reference's hosts, Aeron selects spinning, dedicated threads and the JVM options of its
// own benchmarks. The report lists any other SPIN_IDLE or THREADING as a difference. It also lists
// tuning that the reference does not mention: pinned threads, busy polling and interrupt moderation.
//
// # Parts
//
// closed is a closed loop with 100 outstanding requests. agree has 28, and then an open loop at
// that rate; the medians should be within 15% of each other. stall pauses the leader for 500 ms,
// first in an open loop at 1,000 req/s (Aeron: 200), and then in a closed loop with one outstanding
// request.
//
// burst has open loops with BURST=1 and BURST=10 at 100k req/s, and for braft also at 10k. sweep
// has the published rates in ascending order, and braft's rates from 100k to 160k run twice.
package reproduce
