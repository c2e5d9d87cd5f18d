#ifndef RAFTRIG_BRAFT_FRONT_HASH_H_
#define RAFTRIG_BRAFT_FRONT_HASH_H_

#include <cstdint>
#include <cstring>
#include <string_view>

namespace raftrig::front {

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "keys and snapshots are little-endian");

template <typename T>
T Load(const char* bytes) {
  T word;
  memcpy(&word, bytes, sizeof(word));
  return word;
}

constexpr uint64_t kPrime1 = 0x9E3779B185EBCA87, kPrime2 = 0xC2B2AE3D27D4EB4F,
                   kPrime3 = 0x165667B19E3779F9, kPrime4 = 0x85EBCA77C2B2AE63,
                   kPrime5 = 0x27D4EB2F165667C5;

constexpr uint64_t Rotate(uint64_t x, int bits) { return x << bits | x >> (64 - bits); }

// Hash is xxHash64 with seed 0, the hash of gateway/kv.
inline uint64_t Hash(std::string_view bytes) {
  const auto round = [](uint64_t lane, uint64_t word) {
    return Rotate(lane + word * kPrime2, 31) * kPrime1;
  };
  const char* p = bytes.data();
  size_t left = bytes.size();
  uint64_t h = kPrime5;
  if (left >= 32) {
    uint64_t a = kPrime1 + kPrime2, b = kPrime2, c = 0, d = 0 - kPrime1;
    for (; left >= 32; p += 32, left -= 32) {
      a = round(a, Load<uint64_t>(p));
      b = round(b, Load<uint64_t>(p + 8));
      c = round(c, Load<uint64_t>(p + 16));
      d = round(d, Load<uint64_t>(p + 24));
    }
    h = Rotate(a, 1) + Rotate(b, 7) + Rotate(c, 12) + Rotate(d, 18);
    for (const uint64_t lane : {a, b, c, d}) h = (h ^ round(0, lane)) * kPrime1 + kPrime4;
  }
  h += bytes.size();
  for (; left >= 8; p += 8, left -= 8) {
    h = Rotate(h ^ round(0, Load<uint64_t>(p)), 27) * kPrime1 + kPrime4;
  }
  for (; left >= 4; p += 4, left -= 4) {
    h = Rotate(h ^ Load<uint32_t>(p) * kPrime1, 23) * kPrime2 + kPrime3;
  }
  for (; left > 0; ++p, --left) h = Rotate(h ^ Load<uint8_t>(p) * kPrime5, 11) * kPrime1;
  h = (h ^ h >> 33) * kPrime2;
  h = (h ^ h >> 29) * kPrime3;
  return h ^ h >> 32;
}

// Link folds a hash and its index into a chain, as gateway/kv does.
constexpr uint64_t Link(uint64_t chain, uint64_t index, uint64_t hash) {
  const uint64_t c = Rotate((chain ^ hash) * kPrime1, 31) + index * kPrime2;
  return c ^ c >> 29;
}

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_HASH_H_
