#include "describe.h"

#include <algorithm>

#include "turn.h"

namespace raftrig {

braft::NodeStatus Describer::Node() const {
  braft::NodeStatus status;
  InTurn([&] { node_->get_status(&status); });
  return status;
}

front::Leadership Describer::Leader() const {
  const braft::NodeStatus status = Node();
  const auto self = static_cast<uint32_t>(options_.id);
  uint32_t leader = options_.Number(status.leader_id.addr);
  // The state machine learns of a change after the node, so both have to agree.
  const bool leads = status.state == braft::STATE_LEADER && member_->LeaderTerm() == status.term;
  if (leader == self && !leads) leader = 0;
  return {leader, static_cast<uint64_t>(status.term), self};
}

void Describer::Describe(front::Status* status) const {
  status->first = static_cast<uint64_t>(Node().first_index);
  status->snapshot = static_cast<uint64_t>(member_->Snapshot());
  status->snapshots_installed = member_->SnapshotsInstalled();
  // A member that is not among the peers gets a number above theirs.
  auto stranger = static_cast<uint32_t>(options_.peers.size());
  for (const braft::PeerId& voter : member_->Voters()) {
    const uint32_t number = options_.Number(voter.addr);
    status->voters.push_back(number != 0 ? number : ++stranger);
  }
  std::sort(status->voters.begin(), status->voters.end());
  status->version = Version();
  status->durable = options_.durable;
  status->log = log_;
  status->settings = Settings();
  status->build = build_;
}

}  // namespace raftrig
