#ifndef RAFTRIG_BRAFT_FRONT_LEADERS_H_
#define RAFTRIG_BRAFT_FRONT_LEADERS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "group.h"
#include "protocol.h"

namespace raftrig::front {

// Leaders is what the Server last knew of each group's leader. Changes are numbered, and a
// connection remembers the last one that its client has. Only the Server's thread uses it.
class Leaders {
 public:
  // All groups begin marked.
  explicit Leaders(size_t groups = 0);

  // Mark says that a group's Replica may name another leader or term.
  void Mark(uint32_t group);

  // Refresh asks the marked groups, and returns whether anything has changed.
  bool Refresh(const Groups& groups);

  // Put appends the fields of a ProposeResponse for the changes after known, which is 0 for a new
  // client. It returns the number of the last change.
  uint64_t Put(std::string* out, uint64_t known) const;

 private:
  struct Entry {
    Leadership leadership;
    uint64_t change = 0;
    bool marked = false;
  };

  std::vector<Entry> entries_;
  std::vector<uint32_t> marked_;
  uint64_t last_change_ = 1;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_LEADERS_H_
