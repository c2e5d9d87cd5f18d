#ifndef RAFTRIG_BRAFT_PARALLEL_H_
#define RAFTRIG_BRAFT_PARALLEL_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <future>
#include <vector>

namespace raftrig {

// InParallel calls f(0) to f(count - 1), which wait for a disk, on enough threads to fill its queue.
// If calls throw, it throws one of their exceptions after all threads have ended.
template <typename F>
void InParallel(size_t count, F f) {
  constexpr size_t kThreads = 16;
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    for (size_t i = next++; i < count; i = next++) f(i);
  };
  std::vector<std::future<void>> helpers;
  for (size_t i = 1; i < std::min(count, kThreads); ++i) {
    helpers.push_back(std::async(std::launch::async, work));
  }
  work();
  for (std::future<void>& helper : helpers) helper.get();
}

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_PARALLEL_H_
