#include "memory_log.h"

#include <algorithm>

namespace raftrig {
namespace {

// Every kAppendsPerStep appends free twice as many entries, so the log shrinks until the prefix is gone.
constexpr int64_t kAppendsPerStep = 16;

}  // namespace

std::string MemoryLog::Uri() {
  static const std::string scheme = [] {
    braft::log_storage_extension()->RegisterOrDie("gradual", new MemoryLog);
    return "gradual";
  }();
  return scheme + "://log";
}

int64_t MemoryLog::first_log_index() { return first_kept_; }

int MemoryLog::Free(int64_t index) {
  return index > MemoryLogStorage::first_log_index() ? MemoryLogStorage::truncate_prefix(index) : 0;
}

int MemoryLog::append_entry(const braft::LogEntry* entry) {
  if (entry->id.index % kAppendsPerStep == 0) {
    Free(std::min(first_log_index(), MemoryLogStorage::first_log_index() + 2 * kAppendsPerStep));
  }
  return MemoryLogStorage::append_entry(entry);
}

int MemoryLog::truncate_prefix(int64_t first_index_kept) {
  const int64_t previous = first_kept_.exchange(first_index_kept);
  // An installed snapshot replaces the whole log, and moves its end. Otherwise only what is left of
  // the previous prefix goes now, which bounds the memory.
  return Free(first_index_kept > last_log_index() ? first_index_kept : previous);
}

int MemoryLog::reset(int64_t next_log_index) {
  const int error = MemoryLogStorage::reset(next_log_index);
  if (error == 0) first_kept_ = next_log_index;
  return error;
}

}  // namespace raftrig
