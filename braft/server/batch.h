#ifndef RAFTRIG_BRAFT_BATCH_H_
#define RAFTRIG_BRAFT_BATCH_H_

#include <functional>

#include <braft/raft.h>

namespace raftrig {

// Batched calls submit once, on this thread, such that braft appends what it passes to
// Node::apply in batches of raft_apply_batch. submit must not take the node's lock.
//
// Node::apply appends at once while its queue is idle, and batches only what arrives while the
// queue is busy. A server with one submitting thread would never batch, and would wake the log
// and the replicators for each entry. Batched therefore occupies the queue with a task that
// braft discards, and runs submit from that task's destructor.
void Batched(braft::Node* node, const std::function<void()>& submit);

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_BATCH_H_
