#ifndef RAFTRIG_BRAFT_FRONT_NUMBERS_H_
#define RAFTRIG_BRAFT_FRONT_NUMBERS_H_

#include <cstdint>
#include <string>
#include <variant>

#include "../requests.h"
#include "spans.h"

namespace raftrig::front {

// Numbers is a Store's set of write numbers: Requests or, for one of several Raft groups, Spans.
class Numbers {
 public:
  explicit Numbers(bool grouped) {
    if (grouped) set_.emplace<Spans>();
  }

  bool Add(uint64_t number) {
    return std::visit([=](auto& set) { return set.Add(number); }, set_);
  }
  uint64_t Floor() const {
    return std::visit([](const auto& set) { return set.Floor(); }, set_);
  }
  uint64_t Count(uint64_t first, uint64_t last) const {
    return std::visit([=](const auto& set) { return set.Count(first, last); }, set_);
  }
  bool Restore(uint64_t floor, const std::string& bytes) {
    return std::visit([&](auto& set) { return set.Restore(floor, bytes); }, set_);
  }

  // Encode returns the bytes for Restore.
  std::string Encode() const {
    if (const auto* spans = std::get_if<Spans>(&set_)) return spans->Encode();
    std::string bytes;
    Sole().Append(0, UINT64_MAX, SIZE_MAX, &bytes);
    return bytes;
  }

  // Only one of these may be called, as the constructor has decided.
  const Requests& Sole() const { return std::get<Requests>(set_); }
  const Spans& Grouped() const { return std::get<Spans>(set_); }

 private:
  std::variant<Requests, Spans> set_;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_NUMBERS_H_
