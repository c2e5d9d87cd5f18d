#ifndef RAFTRIG_BRAFT_KV_MACHINE_H_
#define RAFTRIG_BRAFT_KV_MACHINE_H_

#include <utility>
#include <vector>

#include <braft/raft.h>
#include <butil/iobuf.h>

#include "cost.h"
#include "front/server.h"
#include "front/store.h"
#include "member.h"

namespace raftrig {

// KvMachine applies braft's log to the common front end's Store, and answers the writes.
class KvMachine : public Member {
 public:
  KvMachine(bool sync, Hooks hooks, front::Store* store, Cost* cost, front::Server* server)
      : Member("kv", sync, std::move(hooks)), store_(store), cost_(cost), server_(server) {}

  const Cost& cost() const { return *cost_; }

  // Propose stages a write. One thread calls Propose, Barrier and Submit.
  void Propose(const front::Write& write);

  // Barrier stages an entry that changes nothing, and calls Server::Confirmed when that is
  // applied or has failed. braft has no ReadIndex.
  void Barrier(uint64_t id);

  // Submit appends the staged entries to the log.
  void Submit(braft::Node* node);

  uint64_t StateBytes() const override { return store_->Summarize().bytes; }
  void on_apply(braft::Iterator& iter) override;

 private:
  std::function<bool(FILE*)> Capture() override;
  bool Restore(FILE* file, int64_t) override { return store_->Restore(file); }
  void Stage(std::string_view entry, braft::Closure* done);
  void Acknowledge();

  front::Store* const store_;
  Cost* const cost_;
  front::Server* const server_;
  std::vector<std::pair<butil::IOBuf, braft::Closure*>> staged_;
  std::vector<front::Ticket> applied_;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_KV_MACHINE_H_
