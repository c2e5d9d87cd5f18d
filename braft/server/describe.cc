#include "describe.h"

#include <algorithm>

#include "build.h"

namespace raftrig {
namespace {

// Build reads the whole program, so all groups share one result.
const std::map<std::string, std::string>& SharedBuild() {
  static const std::map<std::string, std::string> build = Build();
  return build;
}

}  // namespace

Describer::Describer(const Options& options, const std::string& log, braft::Node* node, const Member* member)
    : options_(options), log_(log), node_(node), member_(member) {
  SharedBuild();  // now, instead of during a request
}

braft::NodeStatus Describer::Node() const {
  braft::NodeStatus status;
  member_->turns().InTurn([&] { node_->get_status(&status); });
  return status;
}

// A node holds its mutex while it syncs a vote, and the front end must not wait for each group that
// votes. So only a leader is asked, because it rejects writes before its state machine knows why.
front::Leadership Describer::GroupLeader() const {
  const auto self = static_cast<uint32_t>(options_.id);
  const int64_t led = member_->LeaderTerm();
  if (led >= 0 && member_->turns().InTurn([&] { return node_->is_leader(); })) {
    return {self, static_cast<uint64_t>(led), self};
  }
  const auto term = static_cast<uint64_t>(member_->Term());
  return {options_.Number(member_->Followed().addr), term, self};
}

front::Leadership Describer::Leader() const {
  if (options_.groups > 1) return GroupLeader();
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
  status->build = SharedBuild();
}

}  // namespace raftrig
