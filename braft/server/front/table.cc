#include "table.h"

#include <new>
#include <utility>

#include "hash.h"

namespace raftrig::front {
namespace {

uint64_t Spread(uint64_t key) {
  key *= 0x9E3779B97F4A7C15;
  return (key ^ key >> 32) * kPrime2;
}

uint64_t KeyOf(const Table::Cell* cell) { return Load<uint64_t>(cell->Command().data()); }

}  // namespace

void Table::Cell::Release() {
  if (--owners == 0) operator delete(this);
}

Table::Shard::Shard(const Shard& from) : slots(from.slots), used(from.used) {
  for (Cell* cell : slots) {
    if (cell != nullptr) ++cell->owners;
  }
}

Table::Shard::~Shard() {
  for (Cell* cell : slots) {
    if (cell != nullptr) cell->Release();
  }
}

size_t Table::Shard::Slot(uint64_t key) const {
  const size_t mask = slots.size() - 1;
  size_t i = Spread(key) >> 24 & mask;
  while (slots[i] != nullptr && KeyOf(slots[i]) != key) i = (i + 1) & mask;
  return i;
}

void Table::Shard::Grow() {
  std::vector<Cell*> old(2 * slots.size());
  old.swap(slots);
  for (Cell* cell : old) {
    if (cell != nullptr) slots[Slot(KeyOf(cell))] = cell;
  }
}

size_t Table::ShardOf(uint64_t key) const {
  static_assert(kMaxShards == 1 << (64 - 52));
  return Spread(key) >> 52 & (shards_.size() - 1);
}

std::string_view Table::Find(uint64_t key) const {
  const Shard* shard = shards_[ShardOf(key)].get();
  const Cell* cell = shard == nullptr ? nullptr : shard->slots[shard->Slot(key)];
  return cell == nullptr ? std::string_view() : cell->Command();
}

Table::Shard& Table::Writable(uint64_t key) {
  std::shared_ptr<Shard>& shard = shards_[ShardOf(key)];
  if (shard.use_count() != 1) {
    shard = shard == nullptr ? std::make_shared<Shard>() : std::make_shared<Shard>(*shard);
  }
  // use_count is a relaxed load, and a view's last read must precede our write.
  std::atomic_thread_fence(std::memory_order_acquire);
  return *shard;
}

std::optional<uint64_t> Table::Put(std::string_view command) {
  const auto key = Load<uint64_t>(command.data());
  Shard& shard = Writable(key);
  if (shard.used >= shard.slots.size() / 4 * 3) shard.Grow();
  Cell*& cell = shard.slots[shard.Slot(key)];
  std::optional<uint64_t> replaced;
  if (cell == nullptr) {
    ++shard.used;
    ++keys_;
  } else {
    replaced = Hash(cell->Command());
    bytes_ -= cell->size;
    if (cell->owners > 1 || cell->size != command.size()) std::exchange(cell, nullptr)->Release();
  }
  if (cell == nullptr) {
    cell = new (operator new(sizeof(Cell) + command.size())) Cell{static_cast<uint32_t>(command.size())};
  }
  command.copy(reinterpret_cast<char*>(cell + 1), command.size());
  bytes_ += command.size();
  return replaced;
}

}  // namespace raftrig::front
