#ifndef RAFTRIG_BRAFT_STATE_H_
#define RAFTRIG_BRAFT_STATE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "requests.h"

namespace raftrig {

// Command is one request, an entry of the log.
struct Command {
  enum Op : uint8_t { kGet = 1, kExchange = 2, kCompareExchange = 3 };
  Op op = kGet;
  int64_t id = 0;
  int64_t expected = 0;  // kCompareExchange
  int64_t value = 0;     // kExchange, kCompareExchange
};

// kCommandSize is the length of every encoded command in bytes: op, id,
// expected, value; the integers are little-endian.
constexpr size_t kCommandSize = 1 + 3 * 8;

void EncodeCommand(const Command& command, char* out);

// DecodeCommand returns false when the bytes are no command.
bool DecodeCommand(const char* bytes, size_t size, Command* command);

// Result is what a command did. new_value is what the key holds now.
struct Result {
  bool success = false;
  int64_t old_value = 0;
  int64_t new_value = 0;
};

// State is the replicated state: counters by id, where an absent one reads as
// 0, which values have been exchanged for others, and a history. The history
// chains a hash of the commands, so that one which was left out, doubled or moved
// shows even when the counters are the same afterwards.
class State {
 public:
  Result Apply(const Command& command);

  // Value of a counter.
  int64_t Value(int64_t id) const;

  size_t Counters() const { return counters_.size(); }

  // Count is how many exchanges were applied since the cluster began, also those
  // that found another value than they expected.
  uint64_t Count() const { return count_; }

  // Writes are the values of the kExchange commands, each of which is the number of
  // its request; Twice counts those that came again.
  const Requests& Writes() const { return writes_; }
  uint64_t Twice() const { return twice_; }

  // Digest is of counters and history: equal states have equal digests. It
  // does not depend on the order of the map, and costs O(1).
  uint64_t Digest() const;

  // Copy is the state at one moment, to be written elsewhere.
  struct Copy {
    uint64_t count;
    uint64_t history;
    std::vector<std::pair<int64_t, int64_t>> counters;
    uint64_t twice = 0;
    uint64_t floor = 0;       // of the writes
    std::string writes = {};  // as Requests::Append has them
  };
  Copy Snapshot() const;

  // Restore replaces the state with what Encode made of a copy. On false the
  // bytes are damaged, and the state is as before.
  bool Restore(const std::string& bytes);

 private:
  void Set(int64_t* counter, int64_t id, int64_t value);

  std::unordered_map<int64_t, int64_t> counters_;
  uint64_t count_ = 0;
  uint64_t history_ = 0;
  Requests writes_;
  uint64_t twice_ = 0;
  uint64_t sum_ = 0;  // over the counters, each one's hash less that of its 0
};

std::string Encode(const State::Copy& copy);

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_STATE_H_
