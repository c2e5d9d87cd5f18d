#ifndef RAFTRIG_BRAFT_TURN_H_
#define RAFTRIG_BRAFT_TURN_H_

#include <mutex>

#include <bthread/mutex.h>

namespace raftrig {

inline bthread::Mutex& Turn() {
  static auto* const turn = new bthread::Mutex;  // workers outlive the static destructors
  return *turn;
}

// InTurn runs one query of the node at a time. A request that runs on a worker of brpc must use it
// for every method of braft::Node that can take the node's mutex.
//
// That mutex blocks its thread, and a leader that steps down may lose its worker while it holds
// the mutex. If all workers then wait for the mutex, none is left to release it (baidu/braft#456).
// A request that waits for its turn frees its worker instead.
template <typename Query>
auto InTurn(const Query& query) {
  const std::lock_guard<bthread::Mutex> lock(Turn());
  return query();
}

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_TURN_H_
