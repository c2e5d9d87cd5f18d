#ifndef RAFTRIG_BRAFT_FRONT_TABLE_H_
#define RAFTRIG_BRAFT_FRONT_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace raftrig::front {

constexpr size_t kKeySize = 8;
constexpr size_t kMaxCommand = kKeySize + (1 << 20);

// Table maps each key to the last command that set it. It is not thread-safe.
//
// A View shares the shards, and takes constant time per shard. The first write to a shared shard
// copies its pointers, and a cell lives as long as any shard points to it.
class Table {
 public:
  static constexpr size_t kMaxShards = 4096;

  // Cell is the header of an allocation that ends with the command.
  struct Cell {
    const uint32_t size;
    std::atomic<uint32_t> owners = 1;

    std::string_view Command() const { return {reinterpret_cast<const char*>(this + 1), size}; }
    void Release();
  };

  // Shard uses open addressing with linear probing. Keys are never deleted.
  struct Shard {
    std::vector<Cell*> slots;  // a power of two; some are null
    size_t used = 0;

    Shard() : slots(8) {}
    Shard(const Shard& from);
    Shard& operator=(const Shard&) = delete;
    ~Shard();

    size_t Slot(uint64_t key) const;
    void Grow();
  };

  // View is the table at one moment; an empty shard is null. It may be read and released
  // concurrently with Put, and may outlive the table.
  using View = std::vector<std::shared_ptr<const Shard>>;

  // shards is a power of two, up to kMaxShards.
  explicit Table(size_t shards) : shards_(shards) {}
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Find returns the command, which is empty for a missing key, and valid until the next Put.
  std::string_view Find(uint64_t key) const;

  // Put copies a command of kKeySize to kMaxCommand bytes. It returns the Hash of the command
  // that it replaces.
  std::optional<uint64_t> Put(std::string_view command);

  uint64_t Keys() const { return keys_; }
  uint64_t Bytes() const { return bytes_; }
  View Share() const { return View(shards_.begin(), shards_.end()); }

 private:
  size_t ShardOf(uint64_t key) const;
  // Writable returns the shard of a key, which no view shares.
  Shard& Writable(uint64_t key);

  std::vector<std::shared_ptr<Shard>> shards_;
  uint64_t keys_ = 0, bytes_ = 0;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_TABLE_H_
