#include "compactor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <braft/util.h>
#include <butil/time.h>

namespace raftrig {

bool SnapshotDue(const LogState& log) {
  const uint64_t longest_held = 16 * log.long_log;
  if (log.needed && log.log_bytes < std::max(longest_held, 4 * log.state_bytes)) return false;
  // braft keeps the log since the snapshot before the last, so it stays near the state's size.
  if (log.log_bytes < log.state_bytes / 2) return false;
  return log.interval_over || (log.by_size && log.log_bytes >= log.long_log);
}

int64_t FirstInterval(int64_t interval, int id, int voters) {
  return interval * (voters - (id - 1) % voters) / voters;
}

Compactor::Compactor(const Options& options, const std::vector<Hosted>& groups)
    : options_(options), groups_(groups), thread_([this] { Run(); }) {}

Compactor::~Compactor() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  stopped_.notify_one();
  thread_.join();
}

// A snapshot compacts the log up to the previous one.
bool Compactor::Needed(const Hosted& group) const {
  braft::NodeStatus status;
  group.node->get_status(&status);
  const int64_t recently = butil::monotonic_time_ms() - 2 * options_.election_timeout_ms;
  for (const auto* followers : {&status.stable_followers, &status.unstable_followers}) {
    for (const auto& [id, f] : *followers) {
      const int64_t next = f.next_index - f.flying_append_entries_size;
      if (f.valid && f.last_rpc_send_timestamp >= recently && next <= group.member->Snapshot()) {
        return true;
      }
    }
  }
  return false;
}

bool Compactor::Due(const Hosted& group, bool interval_over) const {
  const uint64_t log_bytes = group.member->LogBytes();
  if (groups_.size() > 1 && log_bytes == 0) return false;  // an idle group takes no lock
  LogState log{log_bytes, group.member->StateBytes(), interval_over, options_.common, false, options_.LongLog()};
  if (!SnapshotDue(log)) return false;
  log.needed = Needed(group);
  return SnapshotDue(log);
}

void Compactor::Run() {
  // Under an even load, the logs of all groups become long at once.
  constexpr int kMostPerRound = 16;
  const int64_t node_interval_ms = options_.snapshot_interval_s * int64_t{1000};
  const int64_t interval_ms = node_interval_ms * options_.groups;
  std::vector<int64_t> due_ms = {butil::monotonic_time_ms() +
                                 FirstInterval(node_interval_ms, options_.id, options_.voters)};
  while (due_ms.size() < groups_.size()) due_ms.push_back(due_ms.back() + node_interval_ms);
  size_t next = 0;
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stopped_.wait_for(lock, std::chrono::milliseconds(100), [this] { return stop_; })) {
    const int64_t now_ms = butil::monotonic_time_ms();
    for (int seen = 0, begun = 0; seen < options_.groups && begun < kMostPerRound; ++seen) {
      const size_t i = std::exchange(next, (next + 1) % groups_.size());
      if (!Due(groups_[i], now_ms >= due_ms[i])) continue;
      due_ms[i] = now_ms + interval_ms;
      groups_[i].node->snapshot(nullptr);  // does nothing while another is saved or installed
      ++begun;
    }
  }
}

}  // namespace raftrig
