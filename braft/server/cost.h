#ifndef RAFTRIG_BRAFT_COST_H_
#define RAFTRIG_BRAFT_COST_H_

#include <time.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>

#include "front/protocol.h"

namespace raftrig {

// Cost is the CPU time that -apply_us adds to each write. A node's groups share one.
class Cost {
 public:
  explicit Cost(std::chrono::nanoseconds per_write) : per_write_(per_write) {}

  bool Free() const { return per_write_.count() == 0; }

  // Pay computes until this thread has used the CPU time of one write. A bthread changes its
  // thread only where it waits.
  void Pay() {
    const std::chrono::nanoseconds began = ThreadCpu();
    std::chrono::nanoseconds spent{};
    uint64_t x = static_cast<uint64_t>(began.count());
    for (; spent < per_write_; spent = ThreadCpu() - began) {
      for (int64_t rounds = std::min<int64_t>((per_write_ - spent) / kRound, kMaxRounds); rounds > 0; --rounds) {
        x = (x ^ x >> 29) * 0x9E3779B185EBCA87;
      }
    }
    const std::scoped_lock lock(mutex_);
    ++writes_;
    cpu_ += spent;
    result_ = x;
  }

  // Describe fills in the writes that have paid, and the CPU time that they took.
  void Describe(front::Status* status) const {
    const std::scoped_lock lock(mutex_);
    status->apply_writes = writes_;
    status->apply_cpu_ns = static_cast<uint64_t>(cpu_.count());
  }

 private:
  // A round of arithmetic takes less than kRound, so the last ones barely overshoot. Reading the
  // clock is a system call, which kMaxRounds keeps to a small share of the work.
  static constexpr std::chrono::nanoseconds kRound{4};
  static constexpr int64_t kMaxRounds = 4096;

  static std::chrono::nanoseconds ThreadCpu() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
  }

  const std::chrono::nanoseconds per_write_;
  mutable std::mutex mutex_;
  uint64_t writes_ = 0;
  std::chrono::nanoseconds cpu_{};
  volatile uint64_t result_ = 0;  // keeps the compiler from dropping the work
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_COST_H_
