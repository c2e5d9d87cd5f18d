#include "spans.h"

#include <algorithm>
#include <utility>

#include "wire.h"

namespace raftrig::front {

bool Spans::Add(uint64_t number) {
  if (number < floor_ || number == UINT64_MAX) return true;
  // The first span that the number is in, extends or precedes.
  const auto at = std::ranges::lower_bound(spans_, number, {}, &Span::to);
  if (at == spans_.end() || number + 1 < at->from) {
    spans_.insert(at, {number, number + 1});
  } else if (number < at->from) {
    at->from = number;
  } else if (number < at->to) {
    return false;
  } else if (const auto next = at + 1; next != spans_.end() && next->from == number + 1) {
    at->to = next->to;
    spans_.erase(next);
  } else {
    ++at->to;
  }
  if (spans_.size() > kMaxSpans) {
    floor_ = spans_[kMaxSpans / 4].to;
    spans_.erase(spans_.begin(), spans_.begin() + kMaxSpans / 4 + 1);
  }
  return true;
}

uint64_t Spans::Count(uint64_t first, uint64_t last) const {
  uint64_t count = 0;
  for (const Span& span : spans_) {
    const uint64_t lowest = std::max(span.from, first), highest = std::min(span.to - 1, last);
    if (lowest <= highest) count += highest - lowest + 1;
  }
  return count;
}

void Spans::AddTo(Requests* set, uint64_t first, uint64_t last) const {
  for (const Span& span : spans_) {
    for (uint64_t n = std::max(span.from, first); n < span.to && n <= last; ++n) set->Add(n);
  }
}

std::string Spans::Encode() const {
  std::string bytes;
  uint64_t at = floor_;
  for (const Span& span : spans_) {
    wire::PutVarint(&bytes, span.from - at);
    wire::PutVarint(&bytes, span.to - span.from);
    at = span.to;
  }
  return bytes;
}

bool Spans::Restore(uint64_t floor, std::string_view bytes) {
  std::vector<Span> spans;
  for (uint64_t at = floor; !bytes.empty(); at = spans.back().to) {
    uint64_t gap, size;
    if (!wire::TakeVarint(&bytes, &gap) || !wire::TakeVarint(&bytes, &size)) return false;
    const Span span = {at + gap, at + gap + size};
    const bool apart = spans.empty() ? span.from >= at : span.from > at;
    if (!apart || span.to <= span.from || spans.size() == kMaxSpans) return false;
    spans.push_back(span);
  }
  spans_ = std::move(spans);
  floor_ = floor;
  return true;
}

}  // namespace raftrig::front
