#ifndef RAFTRIG_BRAFT_DESCRIBE_H_
#define RAFTRIG_BRAFT_DESCRIBE_H_

#include <string>

#include <braft/raft.h>

#include "front/protocol.h"
#include "member.h"
#include "options.h"

namespace raftrig {

// Describer reports a node's status, except for its state machine, for both front ends.
class Describer {
 public:
  // log is where the log is kept.
  Describer(const Options& options, const std::string& log, braft::Node* node, const Member* member);

  braft::NodeStatus Node() const;

  // Leader names this node only while it takes requests.
  front::Leadership Leader() const;

  void Describe(front::Status* status) const;

 private:
  front::Leadership GroupLeader() const;

  const Options& options_;
  const std::string log_;
  braft::Node* const node_;
  const Member* const member_;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_DESCRIBE_H_
