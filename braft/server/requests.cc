#include "requests.h"

#include <bitset>
#include <utility>

namespace raftrig {

bool Requests::Add(uint64_t number) {
  if (number < floor_) return true;
  auto it = chunks_.find(number / kChunkBits);
  if (it == chunks_.end()) {
    if (parts_ == kMaxParts) {
      while (parts_ > kMaxParts * 3 / 4) {
        const auto lowest = chunks_.begin();
        floor_ = (lowest->first + 1) * kChunkBits;
        if (!lowest->second.bits.empty()) --parts_;
        chunks_.erase(lowest);
      }
    }
    it = chunks_.emplace(number / kChunkBits, Chunk{std::string(kChunkBits / 8, '\0'), 0}).first;
    ++parts_;
  }
  Chunk& chunk = it->second;
  const size_t byte = number % kChunkBits / 8;
  const char bit = static_cast<char>(1 << number % 8);
  if (chunk.bits.empty() || (chunk.bits[byte] & bit) != 0) return false;
  chunk.bits[byte] = static_cast<char>(chunk.bits[byte] | bit);
  if (++chunk.size == kChunkBits) {
    std::string().swap(chunk.bits);
    --parts_;
  }
  return true;
}

uint64_t Requests::Count(uint64_t first, uint64_t last) const {
  uint64_t count = 0;
  for (auto it = chunks_.lower_bound(first / kChunkBits);
       it != chunks_.end() && it->first <= last / kChunkBits; ++it) {
    const uint64_t base = it->first * kChunkBits;
    const Chunk& chunk = it->second;
    if (first <= base && last - base >= kChunkBits - 1) {
      count += chunk.size;
      continue;
    }
    for (uint64_t i = first > base ? first - base : 0; i < kChunkBits && i <= last - base; ++i) {
      count += chunk.bits.empty() || (chunk.bits[i / 8] >> i % 8 & 1) != 0;
    }
  }
  return count;
}

uint64_t Requests::Append(uint64_t first, uint64_t last, size_t most, std::string* out) const {
  for (auto it = chunks_.lower_bound(first / kChunkBits);
       it != chunks_.end() && it->first <= last / kChunkBits; ++it) {
    if (out->size() >= most) return it->first * kChunkBits;
    uint64_t index = it->first;  // as protobuf has numbers
    for (; index >= 0x80; index >>= 7) out->push_back(static_cast<char>(index | 0x80));
    out->push_back(static_cast<char>(index));
    out->push_back(it->second.bits.empty() ? 1 : 0);
    *out += it->second.bits;
  }
  return 0;
}

bool Requests::Restore(uint64_t floor, const std::string& bytes) {
  Requests read;
  read.floor_ = floor;
  for (size_t at = 0; at < bytes.size();) {
    uint64_t index = 0;
    for (int shift = 0;; shift += 7) {
      if (at == bytes.size() || shift > 63) return false;
      const auto byte = static_cast<unsigned char>(bytes[at++]);
      index |= uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) break;
    }
    if (at == bytes.size()) return false;
    Chunk chunk;
    if (bytes[at++] == 1) {
      chunk.size = kChunkBits;
    } else {
      chunk.bits = bytes.substr(at, kChunkBits / 8);
      at += chunk.bits.size();
      if (chunk.bits.size() != kChunkBits / 8) return false;
      for (const unsigned char c : chunk.bits) chunk.size += std::bitset<8>(c).count();
      if (chunk.size == 0 || chunk.size == kChunkBits) return false;
      ++read.parts_;
    }
    if (!read.chunks_.emplace(index, std::move(chunk)).second) return false;
  }
  *this = std::move(read);
  return true;
}

}  // namespace raftrig
