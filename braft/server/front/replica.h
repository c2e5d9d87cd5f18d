#ifndef RAFTRIG_BRAFT_FRONT_REPLICA_H_
#define RAFTRIG_BRAFT_FRONT_REPLICA_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol.h"

namespace raftrig::front {

class Connection;

// Confirmations of leadership overlap, but begin this far apart while one is outstanding, so
// that nearby nodes share one among many reads.
constexpr std::chrono::milliseconds kConfirmationSpacing{1};

// Ticket identifies a write to the Server.
struct Ticket {
  Connection* connection;
  uint32_t id;
  uint32_t size;  // of the command
  uint32_t group;
};

struct Write {
  Ticket ticket;
  std::string_view command;  // valid during Propose
};

// Outcome has the values of ProposeResponse's field numbers.
enum Outcome { kApplied = 1, kRejected, kUnknown };

// Replica is one group's Raft node behind a Server. The Server calls all on one thread, so no method
// may wait for other nodes. Results may be reported from any thread, also during the call.
class Replica {
 public:
  // Done ends a call; error is empty on success.
  using Done = std::function<void(std::string error)>;

  virtual ~Replica() = default;

  // Propose makes each write one log entry, and passes its ticket to Server::Complete once.
  virtual void Propose(const std::vector<Write>& writes) = 0;

  // Submit follows the calls of Propose and Confirm in one round over the ready sockets.
  virtual void Submit() {}

  // Refusal is why reads of a level, other than a write, cannot be served now; null if they can.
  virtual const char* Refusal(uint32_t level) = 0;

  // Confirm calls Server::Confirmed with id, and with true if reading the Store is linearizable
  // from then on for reads that arrived before the call. Confirmations may end in any order.
  virtual void Confirm(uint64_t id) = 0;

  // Leader must not name this node while that rejects writes for lack of leadership.
  virtual Leadership Leader() = 0;

  // Describe fills in what does not come from Leader, SnapshotsInstalled or the Store. Of several
  // groups, only the first is asked.
  virtual void Describe(Status* status) = 0;

  virtual uint64_t SnapshotsInstalled() { return 0; }

  // Campaign starts a new cluster's first election. Only a founder that has seen no election does.
  // Unlike the other methods, it may be called on the thread on which another group's has ended.
  virtual void Campaign(Done done) { done("this node is not a founder of a new cluster"); }

  virtual void TransferLeader(uint32_t to, Done done) = 0;
  virtual void ChangeMembers(Change change, uint32_t node, Done done) = 0;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_REPLICA_H_
