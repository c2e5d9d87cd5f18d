#include "store.h"

#include <algorithm>
#include <bit>
#include <cinttypes>
#include <utility>

#include "hash.h"

namespace raftrig::front {
namespace {

// A snapshot is a sequence of blocks, each a 4-byte length and that many bytes, little-endian:
// the Magic, the Summary, one block per command, floor and numbers of the writes and of those
// applied twice, and the Link of the hashes of all earlier blocks.
std::string_view Magic(size_t groups) { return groups == 1 ? "raftrig-braft-kv-1" : "raftrig-braft-group-1"; }

constexpr size_t kMaxNumbers = Requests::kMaxParts * (Requests::kChunkBits / 8 + 16) + (64 << 20);

// Shards divides a sole group's shards among several, and keeps an empty one of these within 4 KiB.
size_t Shards(size_t groups) {
  constexpr size_t kMaxGroupShards = 256;
  if (groups == 1) return Table::kMaxShards;
  return std::clamp<size_t>(Table::kMaxShards / std::bit_ceil(groups), 1, kMaxGroupShards);
}

template <typename T>
std::string_view BytesOf(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof(value)};
}

struct BlockWriter {
  FILE* file;
  uint64_t checksum = 0;

  void Put(std::string_view block) {
    const auto size = static_cast<uint32_t>(block.size());
    checksum = Link(checksum, size, Hash(block));
    fwrite_unlocked(&size, sizeof(size), 1, file);
    fwrite_unlocked(block.data(), 1, size, file);
  }
};

struct BlockReader {
  FILE* file;
  uint64_t checksum = 0;
  std::string block = {};
  uint64_t hash = 0;  // of block

  bool Next(size_t least, size_t most) {
    uint32_t size;
    if (fread_unlocked(&size, sizeof(size), 1, file) != 1 || size < least || size > most) {
      return false;
    }
    block.resize(size);
    if (fread_unlocked(block.data(), 1, size, file) != size) return false;
    hash = Hash(block);
    checksum = Link(checksum, size, hash);
    return true;
  }

  template <typename T>
  bool Get(T* value) {
    if (!Next(sizeof(T), sizeof(T))) return false;
    *value = Load<T>(block.data());
    return true;
  }
};

}  // namespace

Store::State::State(size_t groups) : table(Shards(groups)), writes(groups > 1), twice(groups > 1) {}

std::string Store::Summary::Digest() const {
  char text[33];
  snprintf(text, sizeof(text), "%016" PRIx64 "%016" PRIx64, sum, chain);
  return text;
}

void Store::Apply(uint64_t index, std::string_view command) {
  const uint64_t hash = Hash(command);
  std::lock_guard<std::mutex> lock(mutex_);
  State& state = *state_;
  summary_.sum += hash - state.table.Put(command).value_or(0);
  summary_.chain = Link(summary_.chain, index, hash);
  summary_.applied = index;
  ++summary_.count;
  summary_.keys = state.table.Keys();
  summary_.bytes = state.table.Bytes();
  if (command.size() >= kKeySize + sizeof(uint64_t)) {
    const auto number = Load<uint64_t>(command.data() + kKeySize);
    if (!state.writes.Add(number)) state.twice.Add(number);
  }
}

Store::Summary Store::Summarize() const {
  std::lock_guard<std::mutex> lock(mutex_);
  return summary_;
}

Store::Snapshot::Snapshot(Store* store) : magic_(Magic(store->groups_)) {
  std::lock_guard<std::mutex> lock(store->mutex_);
  const State& state = *store->state_;
  summary_ = store->summary_;
  view_ = state.table.Share();
  const Numbers* sets[] = {&state.writes, &state.twice};
  for (size_t i = 0; i < 2; ++i) {
    floors_[i] = sets[i]->Floor();
    numbers_[i] = sets[i]->Encode();
  }
}

bool Store::Snapshot::Write(FILE* file) {
  BlockWriter out{file};
  out.Put(magic_);
  out.Put(BytesOf(summary_));
  for (auto& shard : view_) {
    if (shard == nullptr || ferror(file)) continue;
    for (const Table::Cell* cell : shard->slots) {
      if (cell != nullptr) out.Put(cell->Command());
    }
    shard.reset();  // further writes to it need no copy
  }
  for (size_t i = 0; i < 2; ++i) {
    out.Put(BytesOf(floors_[i]));
    out.Put(numbers_[i]);
  }
  const uint64_t checksum = out.checksum;
  out.Put(BytesOf(checksum));
  return fflush(file) == 0 && !ferror(file);
}

bool Store::Restore(FILE* file) {
  std::unique_lock<std::mutex> lock(mutex_);
  std::unique_ptr<State> state = std::move(state_);
  lock.unlock();
  state = std::make_unique<State>(groups_);

  BlockReader in{file};
  Summary summary;
  const std::string_view magic = Magic(groups_);
  if (!in.Next(0, magic.size()) || in.block != magic || !in.Get(&summary)) return false;
  uint64_t sum = 0;
  for (uint64_t i = 0; i < summary.keys; ++i) {
    if (!in.Next(kKeySize, kMaxCommand) || state->table.Put(in.block)) return false;
    sum += in.hash;
  }
  for (Numbers* set : {&state->writes, &state->twice}) {
    uint64_t floor;
    if (!in.Get(&floor) || !in.Next(0, kMaxNumbers) || !set->Restore(floor, in.block)) return false;
  }
  const uint64_t expected = in.checksum;
  uint64_t checksum;
  if (!in.Get(&checksum) || checksum != expected || sum != summary.sum || fgetc(file) != EOF) {
    return false;
  }
  lock.lock();
  state_ = std::move(state);
  summary_ = summary;
  return true;
}

}  // namespace raftrig::front
