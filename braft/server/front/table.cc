#include "table.h"

#include <new>

#include "hash.h"

namespace raftrig::front {
namespace {

uint64_t Spread(uint64_t key) {
  key *= 0x9E3779B97F4A7C15;
  return (key ^ key >> 32) * kPrime2;
}

size_t ShardOf(uint64_t key) { return Spread(key) >> 52; }
static_assert(Table::kShards == 1 << (64 - 52));

uint64_t KeyOf(const Table::Cell* cell) { return Load<uint64_t>(cell->Command().data()); }

}  // namespace

size_t Table::Shard::Slot(uint64_t key) const {
  const size_t mask = slots.size() - 1;
  size_t i = Spread(key) >> 24 & mask;
  while (slots[i] != nullptr && KeyOf(slots[i]) != key) i = (i + 1) & mask;
  return i;
}

void Table::Shard::Grow() {
  std::vector<Cell*> old(slots.empty() ? 8 : 2 * slots.size());
  old.swap(slots);
  for (Cell* cell : old) {
    if (cell != nullptr) slots[Slot(KeyOf(cell))] = cell;
  }
}

Table::~Table() {
  for (size_t i = 0; i < kShards; ++i) {
    Thaw(i);
    for (Cell* cell : shards_[i].slots) operator delete(cell);
  }
}

std::string_view Table::Find(uint64_t key) const {
  const Shard& shard = shards_[ShardOf(key)];
  const Cell* cell = shard.slots.empty() ? nullptr : shard.slots[shard.Slot(key)];
  return cell == nullptr ? std::string_view() : cell->Command();
}

std::optional<uint64_t> Table::Put(std::string_view command) {
  const auto key = Load<uint64_t>(command.data());
  Shard& shard = shards_[ShardOf(key)];
  if (shard.state == Shard::kFrozen) Frozen(ShardOf(key));
  if (shard.used >= shard.slots.size() / 4 * 3) shard.Grow();
  Cell*& cell = shard.slots[shard.Slot(key)];
  std::optional<uint64_t> replaced;
  if (cell == nullptr) {
    ++shard.used;
    ++keys_;
  } else {
    replaced = Hash(cell->Command());
    bytes_ -= cell->size;
    if (shard.state != Shard::kThawed && cell->epoch != epoch_) {
      shard.retired.push_back(cell);
      cell = nullptr;
    } else if (cell->size != command.size()) {
      operator delete(cell);
      cell = nullptr;
    }
  }
  if (cell == nullptr) cell = new (operator new(sizeof(Cell) + command.size())) Cell;
  *cell = {static_cast<uint32_t>(command.size()), epoch_};
  command.copy(reinterpret_cast<char*>(cell + 1), command.size());
  bytes_ += command.size();
  return replaced;
}

void Table::Freeze() {
  ++epoch_;
  for (Shard& shard : shards_) shard.state = Shard::kFrozen;
}

const std::vector<Table::Cell*>& Table::Frozen(size_t i) {
  Shard& shard = shards_[i];
  if (shard.state == Shard::kFrozen) {
    shard.copy = shard.slots;
    shard.state = Shard::kCopied;
  }
  return shard.copy;
}

void Table::Thaw(size_t i) {
  Shard& shard = shards_[i];
  for (Cell* cell : shard.retired) operator delete(cell);
  std::vector<Cell*>().swap(shard.retired);
  std::vector<Cell*>().swap(shard.copy);
  shard.state = Shard::kThawed;
}

}  // namespace raftrig::front
