#ifndef RAFTRIG_BRAFT_FRONT_WIRE_H_
#define RAFTRIG_BRAFT_FRONT_WIRE_H_

// The protobuf wire format, as far as gateway.proto uses it.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace raftrig::wire {

constexpr uint64_t VarintTag(int field) { return static_cast<uint64_t>(field) << 3; }
constexpr uint64_t BytesTag(int field) { return VarintTag(field) | 2; }

// TakeVarint consumes a varint. It returns false if that is truncated or exceeds 64 bits.
inline bool TakeVarint(std::string_view* in, uint64_t* value) {
  *value = 0;
  for (size_t i = 0; i < in->size() && i < 10; ++i) {
    const auto byte = static_cast<unsigned char>((*in)[i]);
    *value |= uint64_t{byte & 0x7fu} << 7 * i;
    if (byte < 0x80) {
      in->remove_prefix(i + 1);
      return i < 9 || byte < 2;
    }
  }
  return false;
}

// Fields calls f(tag, number, bytes) for each field of a message. It returns false if the
// message is malformed or f does.
template <typename F>
bool Fields(std::string_view in, F f) {
  while (!in.empty()) {
    uint64_t tag, number = 0, size = 0;
    if (!TakeVarint(&in, &tag) || tag < 8 || tag > UINT32_MAX) return false;
    switch (tag & 7) {
      case 0:
        if (!TakeVarint(&in, &number)) return false;
        break;
      case 1:
        size = 8;
        break;
      case 2:
        if (!TakeVarint(&in, &size)) return false;
        break;
      case 5:
        size = 4;
        break;
      default:  // proto3 has no groups
        return false;
    }
    if (size > in.size() || !f(tag, number, std::string_view(in.data(), size))) return false;
    in.remove_prefix(size);
  }
  return true;
}

inline void PutVarint(std::string* out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) out->push_back(static_cast<char>(value | 0x80));
  out->push_back(static_cast<char>(value));
}

// PutNumber appends a scalar field unless it is 0, the default.
inline void PutNumber(std::string* out, int field, uint64_t value) {
  if (value == 0) return;
  PutVarint(out, VarintTag(field));
  PutVarint(out, value);
}

inline void PutBytes(std::string* out, int field, std::string_view bytes) {
  PutVarint(out, BytesTag(field));
  PutVarint(out, bytes.size());
  out->append(bytes);
}

// PutPacked appends a packed repeated field unless it is empty.
inline void PutPacked(std::string* out, int field, const uint32_t* values, size_t count) {
  if (count == 0) return;
  size_t size = count;
  for (size_t i = 0; i < count; ++i) {
    for (uint32_t v = values[i]; v >= 0x80; v >>= 7) ++size;
  }
  PutVarint(out, BytesTag(field));
  PutVarint(out, size);
  for (size_t i = 0; i < count; ++i) PutVarint(out, values[i]);
}

}  // namespace raftrig::wire

#endif  // RAFTRIG_BRAFT_FRONT_WIRE_H_
