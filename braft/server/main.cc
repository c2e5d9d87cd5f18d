// Command braft-server is one braft node, with the native front end (atomic counters) or the
// common one (keys and values). README.md describes both.

#include <cerrno>
#include <csignal>
#include <deque>
#include <functional>
#include <iostream>
#include <mutex>
#include <optional>
#include <semaphore.h>
#include <stdexcept>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <vector>

#include <braft/raft.h>
#include <braft/util.h>
#include <brpc/server.h>
#include <butil/fd_guard.h>
#include <gflags/gflags.h>

#include "build.h"
#include "compactor.h"
#include "connections.h"
#include "datadir.h"
#include "describe.h"
#include "front/server.h"
#include "kv_machine.h"
#include "kv_replica.h"
#include "machine.h"
#include "memory_log.h"
#include "merged_meta.h"
#include "options.h"
#include "parallel.h"
#include "port.h"
#include "service.h"
#include "synced_log.h"

namespace raftrig {
namespace {

constexpr char kStatusPaths[] =
    "/raftrig/status => status, /raftrig/values => values, /raftrig/writes => writes";

// StopEvent is what main waits for: a signal, or the failure of the node. Some
// threads of the libraries are older than main, so signals cannot be blocked in
// all threads and waited for in one.
class StopEvent {
 public:
  StopEvent() {
    if (sem_init(&sem_, 0, 0) != 0) throw std::runtime_error("no semaphore");
    struct sigaction action = {};
    action.sa_handler = [](int) { sem_post(&sem_); };
    action.sa_flags = SA_RESTART | SA_RESETHAND;  // a second signal kills
    for (int s : {SIGTERM, SIGINT}) sigaction(s, &action, nullptr);
  }

  // Fail stops the server with a reason; the first one counts.
  void Fail(const std::string& reason) {
    {
      std::lock_guard<std::mutex> lock(mutex_);
      if (failure_.empty()) failure_ = reason;
    }
    sem_post(&sem_);
  }

  // Wait returns the reason, which is empty after a signal.
  std::string Wait() {
    while (sem_wait(&sem_) != 0 && errno == EINTR) {
    }
    std::lock_guard<std::mutex> lock(mutex_);
    return failure_;
  }

 private:
  static inline sem_t sem_;
  std::mutex mutex_;
  std::string failure_;
};

// CheckListen throws when nobody can listen on the address. brpc, which
// listens by itself, would say so in several lines.
void CheckListen(const Options& o) {
  butil::fd_guard fd(butil::tcp_listen(o.address));
  if (fd >= 0) return;
  throw std::runtime_error(front::ListenError(butil::endpoint2str(o.address).c_str(),
                                              o.common ? "-raft_port" : "-port"));
}

// GroupDir is a group's folder for one of braft's stores.
std::string GroupDir(const Options& o, const char* store, size_t group) {
  return o.data + "/" + store + (o.groups == 1 ? "" : "/" + std::to_string(group));
}

std::string LogUri(const Options& o, size_t group) {
  if (o.memory_log) return MemoryLog::Uri();
  const std::string dir = GroupDir(o, "log", group);
  return o.durable == "synced" ? SyncedLog::Uri(dir) : "local://" + dir;
}

// Init starts a group's node, and returns whether that has succeeded.
bool Init(const Options& o, size_t group, braft::Node* node, Member* machine) {
  braft::NodeOptions n;
  // A spare has no configuration, so it starts no election until a leader has added it.
  for (int i = 0; i < o.voters && o.id <= o.voters; ++i) {
    n.initial_conf.add_peer(braft::PeerId(o.peers[i]));
  }
  // A follower stands for election after the sum of both. The second is how much faster
  // its clock may run than that of a leader with a lease.
  n.max_clock_drift_ms = o.clock_drift_ms;
  n.election_timeout_ms = o.election_timeout_ms - n.max_clock_drift_ms;
  n.snapshot_interval_s = o.stock ? o.snapshot_interval_s : 0;  // see Compactor
  n.fsm = machine;
  n.node_owns_fsm = false;
  n.log_uri = LogUri(o, group);
  const std::string meta = o.data + "/raft_meta";
  n.raft_meta_uri = o.groups == 1 ? "local://" + meta : MergedMeta::Uri(meta);
  n.snapshot_uri = "local://" + GroupDir(o, "snapshot", group);
  scoped_refptr<braft::FileSystemAdaptor> files;  // init takes a reference of its own
  if (o.memory_log) {
    files = machine->DeferSnapshots();
    n.snapshot_file_system_adaptor = &files;
  }
  if (node->init(n) != 0) return false;
  braft::NodeStatus status;
  node->get_status(&status);
  machine->Started(status.term);
  return true;
}

constexpr char kSeeAbove[] = "; the preceding lines have the reason";

// Run runs the node until it is stopped, and returns why it has failed, if it has. It calls
// started once the node can take requests.
std::string Run(const Options& o, const std::string& log, const std::vector<Hosted>& groups,
                brpc::Server* server, StopEvent* stop, const std::function<void()>& started) {
  Port port(o, groups, server);
  // The node comes first, for a request must not meet it before init has made
  // its parts. What peers send in between is refused, and they try again.
  const std::string address = butil::endpoint2str(o.address).c_str();
  std::string failure;
  try {
    InParallel(groups.size(), [&](size_t i) {
      if (Init(o, i, groups[i].node, groups[i].member)) return;
      throw std::runtime_error("braft failed to start in " + o.data + kSeeAbove);
    });
    if (!port.Start()) throw std::runtime_error("brpc failed to start on " + address + kSeeAbove);
    started();
    std::optional<Compactor> compactor;
    if (!o.stock && o.snapshot_interval_s > 0) compactor.emplace(o, groups);
    std::cout << "braft node " << o.id << " ready on " << butil::ip2str(o.address.ip).c_str() << ":"
              << o.client_port << ", " << Version() << ", log " << log << std::endl;
    failure = stop->Wait();
  } catch (const std::runtime_error& e) {
    failure = e.what();
  }
  for (const Hosted& group : groups) group.node->shutdown(nullptr);
  for (const Hosted& group : groups) group.node->join();
  server->Stop(0);
  server->Join();
  return failure;
}

std::string RunNative(const Options& o, const std::string& log, Member::Hooks hooks,
                      StopEvent* stop) {
  Machine machine(o.sync_snapshots, hooks);
  braft::Node node(o.group, braft::PeerId(o.address));
  const Describer describer(o, log, &node, &machine);
  AtomicServiceImpl atomic(&node, &machine);
  StatusServiceImpl status(&describer, &machine);
  brpc::Server server;
  if (server.AddService(&atomic, brpc::SERVER_DOESNT_OWN_SERVICE) != 0 ||
      server.AddService(&status, brpc::SERVER_DOESNT_OWN_SERVICE, kStatusPaths) != 0) {
    return std::string("brpc rejected the services") + kSeeAbove;
  }
  for (const char* method : {"get", "exchange", "compare_exchange", "lease_get", "local_get"}) {
    server.MaxConcurrencyOf(&atomic, method) = kMaxPending;
  }
  return Run(o, log, {{&node, &machine}}, &server, stop, [] {});
}

// KvGroup is one Raft group behind the common front end.
struct KvGroup {
  KvGroup(const Options& o, int number, const std::string& log, const Member::Hooks& hooks,
          Cost* cost, front::Server* clients)
      : store(o.groups),
        machine(o.sync_snapshots, hooks, &store, cost, clients),
        node(o.GroupName(number), braft::PeerId(o.address)),
        describer(o, log, &node, &machine),
        replica(o, &node, &machine, &describer) {}

  front::Store store;
  KvMachine machine;
  braft::Node node;
  const Describer describer;
  KvReplica replica;
};

std::string RunCommon(const Options& o, const std::string& log, Member::Hooks hooks,
                      StopEvent* stop) {
  if (o.groups > 1) MergedMeta::StartWorkers(o.threads);
  front::Server clients(butil::ip2str(o.address.ip).c_str(), o.client_port);
  Cost cost{std::chrono::microseconds(o.apply_us)};
  std::deque<KvGroup> groups;
  std::vector<Hosted> hosted;
  front::Groups served;
  for (int number = 0; number < o.groups; ++number) {
    hooks.leadership_changed = [&clients, number] { clients.LeadershipChanged(number); };
    KvGroup& group = groups.emplace_back(o, number, log, hooks, &cost, &clients);
    hosted.push_back({&group.node, &group.machine});
    served.push_back({&group.store, &group.replica});
  }
  brpc::Server peers;
  const std::string failure = Run(o, log, hosted, &peers, stop, [&] { clients.Start(served); });
  clients.Stop();  // after the nodes, whose shutdown ends the pending requests
  return failure;
}

// Serve runs the node until a signal ends it. It throws std::runtime_error.
void Serve(const Options& o) {
  StopEvent stop;
  // The same timer slack as the Go servers (gateway/serve/shared.go). New threads inherit it.
  if (o.shared) prctl(PR_SET_TIMERSLACK, 1000 * 1000);
  CheckListen(o);
  LimitConnections(o.address.port);
  // The two front ends have different log entries and snapshots.
  std::string owner = "node " + std::to_string(o.id) + " of " + o.PeersText() + ", group " +
                      o.group + (o.common ? ", FRONTEND=common" : "");
  if (o.groups > 1) owner += ", RAFT_GROUPS=" + std::to_string(o.groups);
  DataDir dir(o.data, owner, o.Kept(), o.durable == "synced");
  const std::string log = o.memory_log ? "in memory" : dir.Kind(o.durable);
  const Member::Hooks hooks = {
      [&stop](const std::string& why) { stop.Fail("the node has failed: " + why); }};
  const std::string failure = (o.common ? RunCommon : RunNative)(o, log, hooks, &stop);
  if (!failure.empty()) throw std::runtime_error(failure);
  if (!o.Kept()) dir.Remove();
}

// At level warning braft writes a line for every append request that comes
// out of order, some thousands a second.
void LogOnlyErrors() {
#if BRPC_WITH_GLOG
  FLAGS_minloglevel = google::GLOG_ERROR;
  FLAGS_logtostderr = true;  // not to files in /tmp
  google::InitGoogleLogging("braft-server");
#else
  logging::SetMinLogLevel(logging::BLOG_ERROR);
#endif
}

int Main(int argc, char** argv) {
  try {
    LogOnlyErrors();
    Options options;
    if (ParseOptions(argc, argv, std::cout, &options)) Serve(options);
    return 0;
  } catch (const UsageError& e) {
    std::cerr << "braft-server: " << e.what() << std::endl;
    return 2;
  } catch (const std::exception& e) {
    std::cerr << "braft-server: " << e.what() << std::endl;
    return 1;
  }
}

}  // namespace
}  // namespace raftrig

int main(int argc, char** argv) { return raftrig::Main(argc, argv); }
