#ifndef RAFTRIG_BRAFT_FRONT_SPANS_H_
#define RAFTRIG_BRAFT_FRONT_SPANS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../requests.h"

namespace raftrig::front {

// Spans is the set of write numbers of one of several Raft groups, as in record/requests. A group's
// numbers come in blocks of 1,024, for each of which Requests would take 8 KiB.
class Spans {
 public:
  // kMaxSpans bounds the ranges, 16 bytes each. One more, and the lowest quarter is forgotten.
  static constexpr size_t kMaxSpans = 1 << 17;

  // Add returns false when the set has the number already. It ignores the highest uint64_t.
  bool Add(uint64_t number);

  // Floor is where the set begins to know: it has forgotten lower numbers.
  uint64_t Floor() const { return floor_; }

  // Count returns how many numbers from first to last the set has.
  uint64_t Count(uint64_t first, uint64_t last) const;

  // AddTo adds the numbers from first to last to another set.
  void AddTo(Requests* set, uint64_t first, uint64_t last) const;

  // Encode returns each bound as a varint distance from the one before, the first from the floor.
  std::string Encode() const;

  // Restore replaces the set. On false the bytes are not what Encode has returned.
  bool Restore(uint64_t floor, std::string_view bytes);

 private:
  struct Span {
    uint64_t from, to;  // without to
  };

  std::vector<Span> spans_;  // ascending, and not adjacent
  uint64_t floor_ = 0;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_SPANS_H_
