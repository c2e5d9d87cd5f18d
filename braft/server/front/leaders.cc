#include "leaders.h"

#include <utility>

namespace raftrig::front {

Leaders::Leaders(size_t groups) : entries_(groups) {
  for (uint32_t group = 0; group < groups; ++group) Mark(group);
}

void Leaders::Mark(uint32_t group) {
  if (!std::exchange(entries_[group].marked, true)) marked_.push_back(group);
}

bool Leaders::Refresh(const Groups& groups) {
  const uint64_t before = last_change_;
  for (const uint32_t group : marked_) {
    Entry& entry = entries_[group];
    const Leadership now = groups[group].replica->Leader();
    const Leadership was = std::exchange(entry.leadership, now);
    if (was.leader != now.leader || was.term != now.term) entry.change = ++last_change_;
    entry.marked = false;
  }
  marked_.clear();
  return last_change_ != before;
}

uint64_t Leaders::Put(std::string* out, uint64_t known) const {
  const auto groups = static_cast<uint32_t>(entries_.size());
  if (groups == 1) {
    PutLeadership(out, entries_[0].leadership);
    return last_change_;
  }
  if (known == 0) PutLeadership(out, {.self = entries_[0].leadership.self}, groups);
  for (uint32_t group = 0; group < groups; ++group) {
    if (entries_[group].change > known) PutGroupLeader(out, group, entries_[group].leadership);
  }
  return last_change_;
}

}  // namespace raftrig::front
