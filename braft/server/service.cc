#include "service.h"

#include <cinttypes>
#include <memory>
#include <utility>

#include <brpc/closure_guard.h>
#include <brpc/controller.h>
#include <brpc/errno.pb.h>
#include <butil/iobuf.h>
#include <butil/string_printf.h>

#include "front/replica.h"
#include "turn.h"

namespace raftrig {
namespace {

// Redirect tells who leads. It does not ask the node, because after a step-down all outstanding
// requests would wait for their turn, each on a stack of its own.
void Redirect(const Member* member, example::AtomicResponse* response) {
  response->set_success(false);
  const braft::PeerId leader = member->Followed();
  if (!leader.is_empty()) response->set_redirect(leader.to_string());
}

class Call : public Pending {
 public:
  Call(const Command& command, const Member* member, google::protobuf::RpcController* controller,
       example::AtomicResponse* response, google::protobuf::Closure* done)
      : Pending(command), member_(member), controller_(controller), response_(response), done_(done) {}

  void Run() override {
    std::unique_ptr<Call> self(this);
    brpc::ClosureGuard done_guard(done_);
    if (status().ok()) {
      response_->set_success(result().success);
      response_->set_id(command().id);
      response_->set_new_value(result().new_value);
      response_->set_old_value(result().old_value);
    } else if (NeverAppended(status())) {
      Redirect(member_, response_);
    } else {
      static_cast<brpc::Controller*>(controller_)
          ->SetFailed(kOutcomeUnknown, "outcome unknown: %s", status().error_cstr());
    }
  }

 private:
  const Member* const member_;
  google::protobuf::RpcController* const controller_;
  example::AtomicResponse* const response_;
  google::protobuf::Closure* const done_;
};

}  // namespace

// Confirmation is the entry of the log that reads wait for.
class AtomicServiceImpl::Confirmation : public Pending {
 public:
  Confirmation(AtomicServiceImpl* service, std::vector<Read> reads)
      : Pending({Command::kGet, 0, 0, 0}), service_(service), reads_(std::move(reads)) {}

  void Run() override {
    std::unique_ptr<Confirmation> self(this);
    if (status().ok()) {
      service_->Answer(reads_);
    } else {
      // Whatever became of the entry, nothing has been changed.
      for (const Read& read : reads_) Redirect(service_->machine_, read.response);
    }
    std::unique_lock<std::mutex> lock(service_->mutex_);
    --service_->confirming_;
    service_->Confirm(std::move(lock));  // the service may end with the last answer
    for (const Read& read : reads_) read.done->Run();
  }

 private:
  AtomicServiceImpl* const service_;
  const std::vector<Read> reads_;
};

void AtomicServiceImpl::get(google::protobuf::RpcController*, const example::GetRequest* request,
                            example::AtomicResponse* response, google::protobuf::Closure* done) {
  if (machine_->LeaderTerm() < 0) {
    brpc::ClosureGuard done_guard(done);
    return Redirect(machine_, response);
  }
  std::unique_lock<std::mutex> lock(mutex_);
  waiting_.push_back({request->id(), response, done});
  Confirm(std::move(lock));
}

// Confirm begins a confirmation for the waiting reads, unless the last one is too recent. They
// then wait for the next read, or for a confirmation to end.
void AtomicServiceImpl::Confirm(std::unique_lock<std::mutex> lock) {
  if (waiting_.empty()) return;
  const auto now = std::chrono::steady_clock::now();
  if (confirming_ > 0 && now - last_confirmation_began_ < front::kConfirmationSpacing) return;
  last_confirmation_began_ = now;
  ++confirming_;
  auto* confirmation = new Confirmation(this, std::exchange(waiting_, {}));
  lock.unlock();
  Propose(confirmation);
}

// Answer says what the counters hold, all at one moment.
void AtomicServiceImpl::Answer(const std::vector<Read>& reads) const {
  machine_->Look([&](const State& state, int64_t) {
    for (const Read& read : reads) {
      const int64_t value = state.Value(read.id);
      read.response->set_success(true);
      read.response->set_id(read.id);
      read.response->set_new_value(value);
      read.response->set_old_value(value);
    }
  });
}

void AtomicServiceImpl::lease_get(google::protobuf::RpcController* controller,
                                  const example::GetRequest* request,
                                  example::AtomicResponse* response,
                                  google::protobuf::Closure* done) {
  brpc::ClosureGuard done_guard(done);
  if (machine_->LeaderTerm() < 0) return Redirect(machine_, response);
  braft::LeaderLeaseStatus lease;
  machine_->turns().InTurn([&] { node_->get_leader_lease_status(&lease); });
  if (lease.state == braft::LEASE_DISABLED) {
    static_cast<brpc::Controller*>(controller)
        ->SetFailed(brpc::ENOMETHOD,
                    "leaders have no leases here: start all nodes with LEASE=1 (-lease)");
  } else if (lease.state != braft::LEASE_VALID) {
    Redirect(machine_, response);
  } else {
    Answer({{request->id(), response, done}});
  }
}

void AtomicServiceImpl::local_get(google::protobuf::RpcController*,
                                  const example::GetRequest* request,
                                  example::AtomicResponse* response,
                                  google::protobuf::Closure* done) {
  brpc::ClosureGuard done_guard(done);
  Answer({{request->id(), response, done}});
}

void AtomicServiceImpl::exchange(google::protobuf::RpcController* controller,
                                 const example::ExchangeRequest* request,
                                 example::AtomicResponse* response,
                                 google::protobuf::Closure* done) {
  Propose(new Call({Command::kExchange, request->id(), 0, request->value()}, machine_, controller,
                   response, done));
}

void AtomicServiceImpl::compare_exchange(google::protobuf::RpcController* controller,
                                         const example::CompareExchangeRequest* request,
                                         example::AtomicResponse* response,
                                         google::protobuf::Closure* done) {
  Propose(new Call({Command::kCompareExchange, request->id(), request->expected_value(),
                    request->new_value()},
                   machine_, controller, response, done));
}

void AtomicServiceImpl::Propose(Pending* pending) {
  const int64_t term = machine_->LeaderTerm();
  if (term < 0) {
    pending->status().set_error(EPERM, "is not leader");  // as braft says it
    return pending->Run();
  }
  char bytes[kCommandSize];
  EncodeCommand(pending->command(), bytes);
  butil::IOBuf data;
  data.append(bytes, sizeof(bytes));
  braft::Task task;
  task.data = &data;
  task.done = pending;
  task.expected_term = term;
  node_->apply(task);
}

void StatusServiceImpl::status(google::protobuf::RpcController*, const StatusRequest*,
                               StatusReply* reply, google::protobuf::Closure* done) {
  brpc::ClosureGuard done_guard(done);
  machine_->Look([&](const State& state, int64_t applied) {
    reply->set_applied(applied);
    reply->set_count(state.Count());
    reply->set_digest(butil::string_printf("%016" PRIx64, state.Digest()));
  });
  const braft::NodeStatus node = describer_->Node();
  reply->set_committed_index(node.committed_index);
  if (node.state == braft::STATE_LEADER) reply->set_pending_queue_size(node.pending_queue_size);
  const front::Leadership leadership = describer_->Leader();
  reply->set_node(leadership.self);
  reply->set_leads(leadership.leader == leadership.self);
  reply->set_leader(leadership.leader);
  reply->set_term(leadership.term);
  front::Status status;
  describer_->Describe(&status);
  reply->set_snapshot(status.snapshot);
  reply->set_first(status.first);
  reply->set_version(status.version);
  reply->set_durable(status.durable);
  reply->set_log(status.log);
  reply->mutable_settings()->insert(status.settings.begin(), status.settings.end());
  reply->mutable_build()->insert(status.build.begin(), status.build.end());
  for (const uint32_t voter : status.voters) reply->add_voters(voter);
  reply->set_snapshotsinstalled(machine_->SnapshotsInstalled());
}

void StatusServiceImpl::values(google::protobuf::RpcController*, const ValuesRequest* request,
                               ValuesReply* reply, google::protobuf::Closure* done) {
  brpc::ClosureGuard done_guard(done);
  machine_->Look([&](const State& state, int64_t applied) {
    reply->set_applied(applied);
    for (const int64_t id : request->ids()) {
      reply->add_values(static_cast<uint64_t>(state.Value(id)));
    }
  });
}

void StatusServiceImpl::writes(google::protobuf::RpcController*, const WritesRequest* request,
                               WritesReply* reply, google::protobuf::Closure* done) {
  brpc::ClosureGuard done_guard(done);
  constexpr size_t kMost = 512 << 10;
  machine_->Look([&](const State& state, int64_t) {
    reply->set_next(
        state.Writes().Append(request->first(), request->last(), kMost, reply->mutable_writes()));
    reply->set_floor(state.Writes().Floor());
    reply->set_twice(state.Twice());
  });
}

}  // namespace raftrig
