#include "compactor.h"

#include <algorithm>
#include <chrono>

#include <braft/util.h>
#include <butil/time.h>

namespace raftrig {

bool SnapshotDue(const LogState& log) {
  constexpr uint64_t kLongLog = 64 << 20, kLongestHeld = 1 << 30;
  if (log.needed && log.log_bytes < std::max(kLongestHeld, 4 * log.state_bytes)) return false;
  // braft keeps the log since the snapshot before the last, so it stays near the state's size.
  if (log.log_bytes < log.state_bytes / 2) return false;
  return log.interval_over || (log.by_size && log.log_bytes >= kLongLog);
}

int64_t FirstInterval(int64_t interval, int id, int voters) {
  return interval * (voters - (id - 1) % voters) / voters;
}

Compactor::Compactor(const Options& options, braft::Node* node, const Member* member)
    : options_(options), node_(node), member_(member), thread_([this] { Run(); }) {}

Compactor::~Compactor() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  stopped_.notify_one();
  thread_.join();
}

// A snapshot compacts the log up to the previous one.
bool Compactor::Needed() const {
  braft::NodeStatus status;
  node_->get_status(&status);
  const int64_t recently = butil::monotonic_time_ms() - 2 * options_.election_timeout_ms;
  for (const auto* followers : {&status.stable_followers, &status.unstable_followers}) {
    for (const auto& [id, f] : *followers) {
      const int64_t next = f.next_index - f.flying_append_entries_size;
      if (f.valid && f.last_rpc_send_timestamp >= recently && next <= member_->Snapshot()) {
        return true;
      }
    }
  }
  return false;
}

void Compactor::Run() {
  const int64_t interval_ms = options_.snapshot_interval_s * int64_t{1000};
  int64_t due_ms = butil::monotonic_time_ms() + FirstInterval(interval_ms, options_.id, options_.voters);
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stopped_.wait_for(lock, std::chrono::milliseconds(100), [this] { return stop_; })) {
    const int64_t now_ms = butil::monotonic_time_ms();
    LogState log{member_->LogBytes(), member_->StateBytes(), now_ms >= due_ms, options_.common};
    if (!SnapshotDue(log)) continue;
    log.needed = Needed();
    if (!SnapshotDue(log)) continue;
    due_ms = now_ms + interval_ms;
    node_->snapshot(nullptr);  // does nothing while another is saved or installed
  }
}

}  // namespace raftrig
