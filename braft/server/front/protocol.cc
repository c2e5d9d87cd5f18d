#include "protocol.h"

#include "wire.h"

namespace raftrig::front {

using wire::BytesTag;
using wire::Fields;
using wire::PutBytes;
using wire::PutNumber;
using wire::PutPacked;
using wire::VarintTag;

namespace {

// PutText replaces non-ASCII bytes, because a decoder rejects a string that is not UTF-8.
void PutText(std::string* out, int field, std::string_view text) {
  PutBytes(out, field, text);
  for (size_t i = out->size() - text.size(); i < out->size(); ++i) {
    if ((*out)[i] & 0x80) (*out)[i] = '?';
  }
}

void PutMap(std::string* out, int field, const std::map<std::string, std::string>& map) {
  for (const auto& [key, value] : map) {
    std::string entry;
    PutText(&entry, 1, key);
    PutText(&entry, 2, value);
    PutBytes(out, field, entry);
  }
}

// PutGroup appends five fields that StatusResponse and GroupStatus have in the same order.
void PutGroup(std::string* out, int first_field, const GroupStatus& group) {
  PutNumber(out, first_field, group.leadership.leader);
  PutNumber(out, first_field + 1, group.leadership.term);
  PutNumber(out, first_field + 2, group.applied);
  PutNumber(out, first_field + 3, group.count);
  PutText(out, first_field + 4, group.digest);
}

}  // namespace

size_t MessageSize(const char* header) {
  size_t size = 0;
  for (size_t i = 1; i < kHeaderSize; ++i) size = size << 8 | static_cast<unsigned char>(header[i]);
  return size;
}

size_t BeginFrame(std::string* out, Kind kind) {
  const char header[kHeaderSize] = {static_cast<char>(kind)};
  out->append(header, kHeaderSize);
  return out->size() - kHeaderSize;
}

void EndFrame(std::string* out, size_t begin) {
  size_t size = out->size() - begin - kHeaderSize;
  for (size_t i = kHeaderSize - 1; i > 0; --i, size >>= 8) {
    (*out)[begin + i] = static_cast<char>(size);
  }
}

void PutError(std::string* out, std::string_view message, bool unsupported) {
  const size_t begin = BeginFrame(out, Kind::kError);
  PutText(out, 1, message);
  PutNumber(out, 2, unsupported);
  EndFrame(out, begin);
}

bool ParseProposals(std::string_view message, std::vector<Proposal>* proposals) {
  proposals->clear();
  return Fields(message, [&](uint64_t outer, uint64_t, std::string_view proposal) {
    if (outer != BytesTag(1)) return true;
    if (proposals->size() == kMaxProposals) return false;
    Proposal& p = proposals->emplace_back();
    return Fields(proposal, [&](uint64_t tag, uint64_t number, std::string_view bytes) {
      if (tag == VarintTag(1)) p.id = static_cast<uint32_t>(number);
      if (tag == BytesTag(2)) p.command = bytes;
      if (tag == VarintTag(3)) p.read = static_cast<uint32_t>(number);
      return true;
    });
  });
}

bool ParseKeys(std::string_view message, std::vector<uint64_t>* keys) {
  return Fields(message, [&](uint64_t tag, uint64_t key, std::string_view packed) {
    if (tag == VarintTag(1)) keys->push_back(key);
    while (tag == BytesTag(1) && !packed.empty()) {
      if (!wire::TakeVarint(&packed, &key)) return false;
      keys->push_back(key);
    }
    return true;
  });
}

bool ParseNumbers(std::string_view message, uint64_t* first, uint64_t* second) {
  *first = *second = 0;
  return Fields(message, [&](uint64_t tag, uint64_t number, std::string_view) {
    if (tag == VarintTag(1)) *first = number;
    if (tag == VarintTag(2)) *second = number;
    return true;
  });
}

void PutLeadership(std::string* out, const Leadership& leadership, uint32_t groups) {
  std::string message;
  PutNumber(&message, 1, leadership.leader);
  PutNumber(&message, 2, leadership.term);
  PutNumber(&message, 3, leadership.self);
  PutNumber(&message, 4, groups);
  PutBytes(out, 4, message);
}

void PutGroupLeader(std::string* out, uint32_t group, const Leadership& leadership) {
  std::string message;
  PutNumber(&message, 1, group);
  PutNumber(&message, 2, leadership.leader);
  PutNumber(&message, 3, leadership.term);
  PutBytes(out, 9, message);
}

void PutStatus(std::string* out, const Status& s) {
  const bool sole = s.groups.size() == 1;
  PutNumber(out, 1, s.groups[0].leadership.self);
  if (sole) PutGroup(out, 3, s.groups[0]);
  PutText(out, 8, s.version);
  PutText(out, 9, s.log);
  PutMap(out, 10, s.settings);
  PutMap(out, 11, s.build);
  PutText(out, 12, s.durable);
  PutNumber(out, 13, s.snapshot);
  PutNumber(out, 14, s.first);
  PutPacked(out, 15, s.voters.data(), s.voters.size());
  PutNumber(out, 17, s.snapshots_installed);
  PutPacked(out, 18, s.reads.data(), s.reads.size());
  PutNumber(out, 22, s.apply_writes);
  PutNumber(out, 23, s.apply_cpu_ns);
  if (sole) return;
  std::string message;
  for (const GroupStatus& group : s.groups) {
    message.clear();
    PutGroup(&message, 1, group);
    PutBytes(out, 21, message);
  }
}

}  // namespace raftrig::front
