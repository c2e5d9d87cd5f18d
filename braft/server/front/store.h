#ifndef RAFTRIG_BRAFT_FRONT_STORE_H_
#define RAFTRIG_BRAFT_FRONT_STORE_H_

#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "numbers.h"
#include "table.h"

namespace raftrig::front {

inline bool IsCommand(size_t size) { return size >= kKeySize && size <= kMaxCommand; }

// Store is the key-value state machine of gateway/kv, with the same digest. It is thread-safe.
class Store {
 public:
  struct Summary {
    uint64_t applied = 0;  // index of the last command
    uint64_t count = 0;
    uint64_t sum = 0, chain = 0;  // hashes of the map and of the history
    uint64_t keys = 0, bytes = 0;

    std::string Digest() const;
  };

  struct State {
    explicit State(size_t groups);

    Table table;
    Numbers writes, twice;

    // Value is empty for a missing key.
    std::string_view Value(uint64_t key) const {
      const std::string_view command = table.Find(key);
      return command.empty() ? command : command.substr(kKeySize);
    }
  };

  // Snapshot is the state at its construction, which copies no key or value.
  class Snapshot {
   public:
    explicit Snapshot(Store* store);
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;

    // Write may be called once, concurrently with Apply. On false, errno has the reason.
    bool Write(FILE* file);

   private:
    const std::string_view magic_;
    Table::View view_;
    Summary summary_;
    uint64_t floors_[2];
    std::string numbers_[2];  // writes and twice
  };

  // The store is that of one of so many Raft groups on the node.
  explicit Store(size_t groups = 1) : groups_(groups) {}

  // Apply copies a command that passes IsCommand.
  void Apply(uint64_t index, std::string_view command);

  Summary Summarize() const;

  // Look calls f(state, applied) under the lock. It returns false instead during Restore.
  template <typename F>
  bool Look(F f) const {
    std::lock_guard<std::mutex> lock(mutex_);
    if (state_ != nullptr) f(*state_, summary_.applied);
    return state_ != nullptr;
  }

  // Restore replaces the state with a snapshot. It frees the old state first, so that memory
  // holds both only as far as a Snapshot shares the old one. On false the file is damaged, and only Restore or Look may follow.
  bool Restore(FILE* file);

 private:
  const size_t groups_;
  mutable std::mutex mutex_;
  std::unique_ptr<State> state_ = std::make_unique<State>(groups_);
  Summary summary_;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_STORE_H_
