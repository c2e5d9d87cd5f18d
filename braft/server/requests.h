#ifndef RAFTRIG_BRAFT_REQUESTS_H_
#define RAFTRIG_BRAFT_REQUESTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace raftrig {

// Requests is a set of request numbers. Those that lie close to each other share
// a chunk, a bit each, and a chunk that is full takes no memory. The client has
// the same set in record/requests, and reads what Append writes.
class Requests {
 public:
  // kChunkBits is how many numbers share a chunk.
  static constexpr uint64_t kChunkBits = 1 << 16;
  // kMaxParts bounds the chunks that are not full, 8 KiB each. One more, and the
  // lowest quarter is forgotten, full ones below it included.
  static constexpr size_t kMaxParts = 8192;

  // Add returns false when the set has the number already.
  bool Add(uint64_t number);

  // Floor is where the set begins to know: it has forgotten lower numbers.
  uint64_t Floor() const { return floor_; }

  // Count returns how many numbers from first to last the set has.
  uint64_t Count(uint64_t first, uint64_t last) const;

  // Append writes the chunks that have numbers from first to last. It stops when
  // out has most bytes: then it returns where to go on, else 0.
  uint64_t Append(uint64_t first, uint64_t last, size_t most, std::string* out) const;

  // Restore replaces the set. On false the bytes are not what Append has written.
  bool Restore(uint64_t floor, const std::string& bytes);

 private:
  struct Chunk {
    std::string bits;  // bit n%8 of byte n/8; empty when all are set
    size_t size = 0;
  };

  std::map<uint64_t, Chunk> chunks_;  // by number / kChunkBits
  size_t parts_ = 0;                  // chunks that are not full
  uint64_t floor_ = 0;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_REQUESTS_H_
