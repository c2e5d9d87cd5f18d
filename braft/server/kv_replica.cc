#include "kv_replica.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <braft/raft.pb.h>
#include <braft/util.h>
#include <brpc/channel.h>
#include <bthread/bthread.h>
#include <butil/time.h>

namespace raftrig {
namespace {

// Callback is a closure that deletes itself after it has run.
class Callback : public braft::Closure {
 public:
  explicit Callback(std::function<void(const butil::Status&)> f) : f_(std::move(f)) {}

  void Run() override {
    f_(status());
    delete this;
  }

 private:
  const std::function<void(const butil::Status&)> f_;
};

std::string TransferError(int code) {
  switch (code) {
    case EBUSY:
      return "a leadership transfer or membership change is in progress";
    case EINVAL:
      return "the target is not a voter";
    case EHOSTUNREACH:
      return "the target is unreachable";
    case EPERM:
      return "this node is not the leader";
  }
  return "braft returned error " + std::to_string(code);
}

}  // namespace

void KvReplica::Propose(const std::vector<front::Write>& writes) {
  for (const front::Write& write : writes) machine_->Propose(write);
}

braft::LeaseState KvReplica::Lease() const {
  braft::LeaderLeaseStatus lease;
  node_->get_leader_lease_status(&lease);
  return lease.state;
}

const char* KvReplica::Refusal(uint32_t level) {
  if (level != front::kLease) return level <= front::kLocal ? nullptr : "unsupported read level";
  switch (Lease()) {
    case braft::LEASE_VALID:
      return nullptr;
    case braft::LEASE_DISABLED:
      return "leases are disabled: start all nodes with LEASE=1 (-lease)";
    default:
      return "this node has no leader lease";
  }
}

void KvReplica::Describe(front::Status* status) {
  describer_->Describe(status);
  machine_->cost().Describe(status);
  // Not from Lease, which makes a leader step down if its lease has expired.
  status->reads = {front::kLinearizable, front::kLocal};
  if (status->settings["lease"] == "true") {
    status->reads.insert(status->reads.begin() + 1, front::kLease);
  }
}

std::string KvReplica::Unfit(uint32_t node) const {
  if (node < 1 || node > options_.peers.size()) {
    return "there is no node " + std::to_string(node) + ": -peers has nodes 1 to " +
           std::to_string(options_.peers.size());
  }
  const front::Leadership now = describer_->Leader();
  return now.leader == now.self ? "" : "this node is not the leader";
}

std::string KvReplica::AwaitLeader(uint32_t to) const {
  const int64_t deadline_ms = butil::monotonic_time_ms() + 2 * options_.election_timeout_ms;
  do {
    const uint32_t leader = describer_->Leader().leader;
    if (leader == to) return "";
    if (leader != 0) return "node " + std::to_string(leader) + " is the leader after the transfer";
    bthread_usleep(2000);
  } while (butil::monotonic_time_ms() < deadline_ms);
  return "no leader after the transfer";
}

// Node::vote would shorten the election timeout, so the node sends itself the request with which a
// leader hands over. braft refuses it in any other term.
bool KvReplica::TimeoutNow() const {
  constexpr int64_t kInitialTerm = 1;
  const std::string self = braft::PeerId(options_.address).to_string();
  braft::TimeoutNowRequest request;
  request.set_group_id(node_->node_id().group_id);
  request.set_server_id(self);
  request.set_peer_id(self);
  request.set_term(kInitialTerm);
  brpc::ChannelOptions once;
  once.connection_type = "short";
  brpc::Channel channel;
  if (channel.Init(options_.address, &once) != 0) return false;
  brpc::Controller call;
  braft::TimeoutNowResponse response;
  braft::RaftService_Stub(&channel).timeout_now(&call, &request, &response, nullptr);
  return !call.Failed() && response.success();
}

void KvReplica::Campaign(Done done) {
  braft::run_closure_in_bthread(new Callback([this, done](const butil::Status&) {
    if (options_.id <= options_.voters && TimeoutNow()) return done("");
    Replica::Campaign(done);
  }));
}

void KvReplica::TransferLeader(uint32_t to, Done done) {
  if (const std::string why = Unfit(to); !why.empty()) return done(why);
  const int code = node_->transfer_leadership_to(braft::PeerId(options_.peers[to - 1]));
  if (code != 0) return done(TransferError(code));
  braft::run_closure_in_bthread(
      new Callback([this, to, done](const butil::Status&) { done(AwaitLeader(to)); }));
}

void KvReplica::ChangeMembers(front::Change change, uint32_t node, Done done) {
  // braft has no learners: add_peer replicates to the node before it makes it a voter.
  if (const std::string why = Unfit(node); !why.empty() || change == front::kJoin) return done(why);
  const braft::PeerId peer(options_.peers[node - 1]);
  if (change == front::kRemove && machine_->Voters() == std::vector{peer}) {
    return done("the last voter cannot be removed");
  }
  auto* committed = new Callback([done](const butil::Status& status) {
    done(status.ok() ? "" : "braft: " + status.error_str());
  });
  if (change == front::kPromote) {
    node_->add_peer(peer, committed);
  } else {
    node_->remove_peer(peer, committed);
  }
}

}  // namespace raftrig
