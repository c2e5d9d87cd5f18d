#ifndef RAFTRIG_BRAFT_FRONT_TABLE_H_
#define RAFTRIG_BRAFT_FRONT_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace raftrig::front {

constexpr size_t kKeySize = 8;
constexpr size_t kMaxCommand = kKeySize + (1 << 20);

// Table maps each key to the last command that set it. It is not thread-safe.
//
// Freeze begins a copy-on-write view in constant time per shard. A frozen shard copies its
// pointers at its first write, and keeps the cells that are replaced until Thaw.
class Table {
 public:
  static constexpr size_t kShards = 4096;

  // Cell is the header of an allocation that ends with the command.
  struct Cell {
    uint32_t size;
    uint32_t epoch;  // the number of Freeze calls before it was written
    std::string_view Command() const { return {reinterpret_cast<const char*>(this + 1), size}; }
  };

  Table() = default;
  ~Table();
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Find returns the command, which is empty for a missing key, and valid until the next Put.
  std::string_view Find(uint64_t key) const;

  // Put copies a command of kKeySize to kMaxCommand bytes. It returns the Hash of the command
  // that it replaces.
  std::optional<uint64_t> Put(std::string_view command);

  uint64_t Keys() const { return keys_; }
  uint64_t Bytes() const { return bytes_; }

  // Freeze requires that every shard is thawed.
  void Freeze();
  // Frozen returns a shard's slots at the time of Freeze; some are null. Until Thaw, they may
  // be read concurrently with Put.
  const std::vector<Cell*>& Frozen(size_t shard);
  void Thaw(size_t shard);

 private:
  // Shard uses open addressing with linear probing. Keys are never deleted.
  struct Shard {
    std::vector<Cell*> slots;  // none, or a power of two
    size_t used = 0;
    enum : uint8_t { kThawed, kFrozen, kCopied } state = kThawed;
    std::vector<Cell*> copy, retired;

    size_t Slot(uint64_t key) const;
    void Grow();
  };

  std::array<Shard, kShards> shards_;
  uint32_t epoch_ = 0;
  uint64_t keys_ = 0, bytes_ = 0;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_TABLE_H_
