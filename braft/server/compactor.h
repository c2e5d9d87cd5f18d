#ifndef RAFTRIG_BRAFT_COMPACTOR_H_
#define RAFTRIG_BRAFT_COMPACTOR_H_

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>
#include <vector>

#include <braft/raft.h>

#include "member.h"
#include "options.h"

namespace raftrig {

// LogState is what decides whether to take a snapshot.
struct LogState {
  uint64_t log_bytes = 0;    // since the newest snapshot
  uint64_t state_bytes = 0;
  bool interval_over = false;
  bool by_size = false;      // a long log does not wait for the interval
  bool needed = false;       // a responsive follower needs entries that a snapshot would compact
  uint64_t long_log = 64 << 20;  // Options::LongLog
};

bool SnapshotDue(const LogState& log);

// FirstInterval makes the nodes take turns, because snapshots on a majority's disks at once would
// delay every commit. braft's timer draws it at random, so whether two overlap differs between runs.
int64_t FirstInterval(int64_t interval, int id, int voters);

// Compactor takes the place of braft's snapshot timer in the tuned profile. With a short
// interval, that timer would compact the log during a long snapshot transfer, and the follower
// would need one snapshot after another.
//
// A snapshot is due when the log has grown by half the state's size and either the interval is
// over or, with the common front end, the growth is 64 MiB. The leader postpones it while a
// responsive follower needs the log, up to 1 GiB or four times the state.
//
// Several groups divide these sizes, and take turns, so that a node still takes one snapshot per interval.
class Compactor {
 public:
  Compactor(const Options& options, const std::vector<Hosted>& groups);
  ~Compactor();

 private:
  void Run();
  bool Due(const Hosted& group, bool interval_over) const;
  bool Needed(const Hosted& group) const;

  const Options& options_;
  const std::vector<Hosted>& groups_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_COMPACTOR_H_
