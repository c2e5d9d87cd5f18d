#ifndef RAFTRIG_BRAFT_KV_REPLICA_H_
#define RAFTRIG_BRAFT_KV_REPLICA_H_

#include <vector>

#include <braft/raft.h>

#include "describe.h"
#include "front/replica.h"
#include "kv_machine.h"
#include "options.h"

namespace raftrig {

// KvReplica puts a braft node behind the common front end.
class KvReplica : public front::Replica {
 public:
  KvReplica(const Options& options, braft::Node* node, KvMachine* machine,
            const Describer* describer)
      : options_(options), node_(node), machine_(machine), describer_(describer) {}

  void Propose(const std::vector<front::Write>& writes) override;
  const char* Refusal(uint32_t level) override;
  void Confirm(uint64_t id) override { machine_->Barrier(id); }
  void Submit() override { machine_->Submit(node_); }
  front::Leadership Leader() override { return describer_->Leader(); }
  void Describe(front::Status* status) override;
  uint64_t SnapshotsInstalled() override { return machine_->SnapshotsInstalled(); }
  void Campaign(Done done) override;
  void TransferLeader(uint32_t to, Done done) override;
  void ChangeMembers(front::Change change, uint32_t node, Done done) override;

 private:
  braft::LeaseState Lease() const;
  // Unfit is why a call about this node cannot be served here; empty if it can.
  std::string Unfit(uint32_t node) const;
  std::string AwaitLeader(uint32_t to) const;
  bool TimeoutNow() const;

  const Options& options_;
  braft::Node* const node_;
  KvMachine* const machine_;
  const Describer* const describer_;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_KV_REPLICA_H_
