#include "port.h"

#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include <braft/raft.h>
#include <braft/raft.pb.h>
#include <brpc/builtin/get_js_service.h>
#include <brpc/builtin/status_service.h>
#include <brpc/builtin/vars_service.h>
#include <bvar/passive_status.h>

#include "messages.h"
#include "turn.h"

// brpc has no other way to remove a variable from /vars.
namespace bvar {
extern PassiveStatus<std::string> g_cmdline, g_username, g_work_dir;
}

namespace raftrig {
namespace {

namespace pb = google::protobuf;

// Methods maps the methods that are served to their turns.
using Methods = std::map<std::string, std::optional<Turn>>;
constexpr std::nullopt_t kNoTurn = std::nullopt;

const std::map<std::string, Methods> kAllowed = {
    {"braft.RaftService",
     {{"pre_vote", kVoteTurn},
      {"request_vote", kVoteTurn},
      {"timeout_now", kVoteTurn},
      {"append_entries", kAppendTurn},
      {"install_snapshot", kNoTurn}}},  // lasts for the whole download, and comes one at a time
    {"braft.FileService", {{"get_file", kNoTurn}}},  // reads only a snapshot that is being sent
    {"braft.CliService",
     {{"get_leader", kQueryTurn},
      {"transfer_leader", kQueryTurn},
      {"add_peer", kQueryTurn},
      {"remove_peer", kQueryTurn}}},
    {"braft.raft_stat", {{"default_method", kQueryTurn}}},
    {"brpc.vars", {{"default_method", kNoTurn}}},
    {"brpc.status", {{"default_method", kNoTurn}}},
    {"brpc.js",  // the scripts of those pages
     {{"sorttable", kNoTurn}, {"jquery_min", kNoTurn}, {"flot_min", kNoTurn}}},
};

// Guard passes the allowed calls to a service.
class Guard : public pb::Service {
 public:
  Guard(pb::Service* service, const Methods* methods, const Options& options,
        const std::vector<Hosted>& groups)
      : service_(service), methods_(methods), options_(options), groups_(groups) {}

  const pb::ServiceDescriptor* GetDescriptor() override { return service_->GetDescriptor(); }
  const pb::Message& GetRequestPrototype(const pb::MethodDescriptor* method) const override {
    return service_->GetRequestPrototype(method);
  }
  const pb::Message& GetResponsePrototype(const pb::MethodDescriptor* method) const override {
    return service_->GetResponsePrototype(method);
  }

  void CallMethod(const pb::MethodDescriptor* method, pb::RpcController* controller,
                  const pb::Message* request, pb::Message* response, pb::Closure* done) override {
    const auto allowed = methods_->find(std::string(method->name()));
    if (allowed == methods_->end()) {
      static_cast<brpc::Controller*>(controller)->SetFailed(brpc::ENOMETHOD, "is not served");
      return done->Run();
    }
    const auto call = [&] { service_->CallMethod(method, controller, request, response, done); };
    const std::optional<Turn> turn = allowed->second;
    if (!turn) return call();
    const Member& member = Addressee(*request, *turn);
    if (turn == kAppendTurn && IsReplication(*request, member)) return call();
    member.turns().InTurn(call, *turn);
  }

 private:
  // Addressee is the group that a request names, or else the first.
  const Member& Addressee(const pb::Message& request, Turn turn) const {
    if (groups_.size() == 1) return *groups_[0].member;
    const auto named = [&](const std::string& name) -> const Member& {
      return *groups_[options_.GroupNumber(name).value_or(0)].member;
    };
    // Heartbeats are too frequent for reflection.
    if (turn == kAppendTurn) return named(static_cast<const braft::AppendEntriesRequest&>(request).group_id());
    const pb::FieldDescriptor* field = request.GetDescriptor()->FindFieldByName("group_id");
    return named(field == nullptr ? "" : request.GetReflection()->GetString(request, field));
  }

  // IsReplication selects the path that a run measures, which stays as braft has it. A node that
  // steps down gets no entries from its successor before it has answered an empty append.
  static bool IsReplication(const pb::Message& append, const Member& member) {
    return static_cast<const braft::AppendEntriesRequest&>(append).entries_size() > 0 &&
           member.LeaderTerm() < 0;
  }

  pb::Service* const service_;
  const Methods* const methods_;
  const Options& options_;
  const std::vector<Hosted>& groups_;
};

}  // namespace

Port::Port(const Options& options, const std::vector<Hosted>& groups, brpc::Server* server)
    : address_(options.address), server_(server) {
  bvar::g_cmdline.hide();
  bvar::g_username.hide();
  bvar::g_work_dir.hide();
  braft::add_service(&unlisted_, address_);  // what fails here is missing below
  unlisted_.AddService(new brpc::VarsService, brpc::SERVER_OWNS_SERVICE);
  unlisted_.AddService(new brpc::StatusService, brpc::SERVER_OWNS_SERVICE);
  unlisted_.AddService(new brpc::GetJsService, brpc::SERVER_OWNS_SERVICE);
  for (const auto& [name, methods] : kAllowed) {
    pb::Service* const service = unlisted_.FindServiceByFullName(name);
    if (service == nullptr ||
        server->AddService(new Guard(service, &methods, options, groups), brpc::SERVER_OWNS_SERVICE) != 0) {
      throw std::runtime_error("cannot serve " + name + ": use a brpc and braft that the README names");
    }
  }
}

Port::~Port() { server_->ClearServices(); }  // the guards refer to the unlisted services

bool Port::Start() {
  brpc::ServerOptions options;
  options.has_builtin_services = false;
  options.enabled_protocols = "baidu_std";              // HTTP is always enabled
  options.rpc_pb_message_factory = new MessageFactory;  // the server deletes it
  return server_->Start(address_, &options) == 0;
}

}  // namespace raftrig
