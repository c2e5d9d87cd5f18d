#ifndef RAFTRIG_BRAFT_PORT_H_
#define RAFTRIG_BRAFT_PORT_H_

#include <vector>

#include <brpc/server.h>

#include "member.h"
#include "options.h"

namespace raftrig {

// Port serves an allowlist of braft's and brpc's own methods: Raft, the administration calls that
// our client makes, and the read-only pages /raft_stat, /vars and /status. brpc's other pages can
// change flags, start profilers and show the command line. Calls of the node take turns (turn.h).
class Port {
 public:
  // Port adds those methods to server, which has to stop before the port ends.
  // It throws std::runtime_error.
  Port(const Options& options, const std::vector<Hosted>& groups, brpc::Server* server);
  ~Port();

  // Start starts the server, and returns whether it listens.
  bool Start();

 private:
  const butil::EndPoint address_;
  brpc::Server* const server_;
  brpc::Server unlisted_;  // owns the libraries' services, and never listens
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_PORT_H_
