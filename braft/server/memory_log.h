#ifndef RAFTRIG_BRAFT_MEMORY_LOG_H_
#define RAFTRIG_BRAFT_MEMORY_LOG_H_

#include <atomic>
#include <cstdint>
#include <string>

#include <braft/memory_log.h>

namespace raftrig {

// MemoryLog is braft's memory:// store, but frees a compacted prefix in steps, as new entries arrive.
//
// That store frees the whole prefix at once, on the thread that appends, which stops the node's
// log for tens of milliseconds after each snapshot. braft's file store unlinks in the background.
class MemoryLog : public braft::MemoryLogStorage {
 public:
  // Uri registers this store with braft, and returns its log_uri.
  static std::string Uri();

  int64_t first_log_index() override;
  int append_entry(const braft::LogEntry* entry) override;
  int truncate_prefix(int64_t first_index_kept) override;
  int reset(int64_t next_log_index) override;
  braft::LogStorage* new_instance(const std::string&) const override { return new MemoryLog; }

 private:
  // Free frees the entries before index.
  int Free(int64_t index);

  std::atomic<int64_t> first_kept_{1};
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_MEMORY_LOG_H_
