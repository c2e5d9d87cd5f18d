#ifndef RAFTRIG_BRAFT_FRONT_GROUP_H_
#define RAFTRIG_BRAFT_FRONT_GROUP_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "replica.h"
#include "store.h"

namespace raftrig::front {

// Group is a Raft group on this node.
struct Group {
  const Store* store;
  Replica* replica;
};

// Groups has a node's only group, or all of them in the order of their numbers.
using Groups = std::vector<Group>;

inline uint32_t GroupOf(uint64_t key, size_t groups) {
  return groups == 1 ? 0 : static_cast<uint32_t>(key % groups);  // a division is slower than the test
}

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_GROUP_H_
