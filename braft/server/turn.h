#ifndef RAFTRIG_BRAFT_TURN_H_
#define RAFTRIG_BRAFT_TURN_H_

#include <array>
#include <mutex>

#include <bthread/mutex.h>

namespace raftrig {

// The mutex of braft's node blocks its thread, and a leader that steps down may lose its worker
// while it holds that mutex. If all workers then wait for the mutex, none is left to release it
// (baidu/braft#456). A node that resumes after a pause finds enough requests for that.
//
// Requests therefore take turns, and one that waits for its turn frees its worker. Each kind has
// its own turn, because a vote may wait for the disk, which must not delay the others.
enum Turn { kQueryTurn, kVoteTurn, kAppendTurn, kTurns };

// Turns belong to one node, so that a group that waits for the disk delays no other.
class Turns {
 public:
  // InTurn runs one call of a kind at a time. A request that runs on a worker of brpc must use it
  // for every method of braft::Node that can take the node's mutex. Other threads need not, because
  // they occupy no worker.
  template <typename Call>
  auto InTurn(const Call& call, Turn turn = kQueryTurn) const {
    const std::lock_guard<bthread::Mutex> lock(mutexes_[turn]);
    return call();
  }

 private:
  mutable std::array<bthread::Mutex, kTurns> mutexes_;
};

// LeastWorkers leaves a worker for the mutex's holder. Two workers can be in epoll. Those that can
// want the mutex, the holder among them, are one per turn, the queue of proposals, the step-down
// timer, and a replicator per follower. For three voters, the sum is brpc's default of 9.
constexpr int LeastWorkers(int voters) { return 2 + kTurns + 2 + (voters - 1); }

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_TURN_H_
