// Shows with braft alone that a follower votes for a candidate that lacks an entry which the follower
// has acknowledged. With three nodes, the leader has then committed that entry, and the candidate wins.
// The test plays the leader and the candidate, and passes while the bug exists.

#include <braft/raft.h>
#include <braft/raft.pb.h>
#include <brpc/controller.h>
#include <brpc/server.h>
#include <butil/files/scoped_temp_dir.h>
#include <pthread.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <latch>
#include <string>
#include <thread>

#include "../server/expect.h"

namespace {

constexpr char kLeader[] = "127.0.0.1:1:0";
constexpr char kCandidate[] = "127.0.0.1:2:0";
constexpr int kTerm = 5;

struct EmptyMachine : braft::StateMachine {
  void on_apply(braft::Iterator& entries) override {
    while (entries.valid()) entries.next();
  }
};

// Append is one AppendEntries call. braft answers it on the thread that writes its log, which stays in
// Run until Release, as it would in a stalled write.
class Append : public google::protobuf::Closure {
 public:
  Append(braft::RaftService& service, const braft::NodeId& node, int index) {
    request_.set_group_id(node.group_id);
    request_.set_peer_id(node.peer_id.to_string());
    request_.set_server_id(kLeader);
    request_.set_term(kTerm);
    request_.set_prev_log_index(index - 1);
    request_.set_prev_log_term(index == 1 ? 0 : kTerm);
    request_.set_committed_index(0);
    braft::EntryMeta* entry = request_.add_entries();
    entry->set_term(kTerm);
    entry->set_type(braft::ENTRY_TYPE_NO_OP);
    service.append_entries(&controller_, &request_, &response_, this);
  }

  void Run() override {
    answered_.count_down();
    released_.wait();
  }

  bool Acknowledged() {
    answered_.wait();
    return !controller_.Failed() && response_.success();
  }

  void Release() { released_.count_down(); }

 private:
  brpc::Controller controller_;
  braft::AppendEntriesRequest request_;
  braft::AppendEntriesResponse response_;
  std::latch answered_{1};
  std::latch released_{1};
};

// Votes asks for the vote of a candidate whose log ends with entry 1.
bool Votes(braft::RaftService& service, const braft::NodeId& node) {
  braft::RequestVoteRequest request;
  request.set_group_id(node.group_id);
  request.set_peer_id(node.peer_id.to_string());
  request.set_server_id(kCandidate);
  request.set_term(kTerm + 1);
  request.set_last_log_index(1);
  request.set_last_log_term(kTerm);
  brpc::Controller controller;
  braft::RequestVoteResponse response;
  service.request_vote(&controller, &request, &response, nullptr);
  EXPECT(!controller.Failed());
  return response.granted();
}

std::atomic<bool> descheduled = false;

// Deschedule keeps the thread that gets the signal from running, as a busy host can.
void Deschedule(int) {
  descheduled = true;
  descheduled.notify_all();
  descheduled.wait(true);
}

// VotesForShorterLog has a new follower acknowledge entries 1 and 2, and returns its vote.
// If overlapping, the request for the vote arrives before entry 2, and otherwise after it.
bool VotesForShorterLog(brpc::Server& server, bool overlapping) {
  auto& service = dynamic_cast<braft::RaftService&>(*server.FindServiceByFullName("braft.RaftService"));
  const braft::NodeId id(overlapping ? "overlapping" : "control", braft::PeerId(server.listen_address()));
  butil::ScopedTempDir folder;
  CHECK(folder.CreateUniqueTempDir());
  EmptyMachine machine;
  braft::NodeOptions options;
  options.fsm = &machine;
  options.election_timeout_ms = 600'000;  // the follower never campaigns itself
  options.log_uri = "local://" + folder.path().value() + "/log";
  options.raft_meta_uri = "local://" + folder.path().value() + "/meta";
  CHECK_EQ(0, options.initial_conf.parse_from(id.peer_id.to_string() + "," + kLeader + "," + kCandidate));
  braft::Node node(id.group_id, id.peer_id);
  CHECK_EQ(0, node.init(options));

  Append first(service, id, 1);
  EXPECT(first.Acknowledged());
  bool granted = false;
  std::thread voter;
  if (overlapping) {
    voter = std::thread([&] { granted = Votes(service, id); });
    std::this_thread::sleep_for(std::chrono::seconds(1));  // it then waits for the log's last id
    pthread_kill(voter.native_handle(), SIGUSR1);
    descheduled.wait(false);
  }
  first.Release();
  Append second(service, id, 2);
  EXPECT(second.Acknowledged());
  second.Release();
  if (overlapping) {
    descheduled = false;
    descheduled.notify_all();
    voter.join();
  } else {
    granted = Votes(service, id);
  }
  node.shutdown(nullptr);
  node.join();
  return granted;
}

// FreeAddress returns a loopback address with a port that the kernel chose.
butil::EndPoint FreeAddress() {
  brpc::Server probe;
  CHECK_EQ(0, probe.Start("127.0.0.1:0", nullptr));
  return probe.listen_address();
}

}  // namespace

int main() {
#if BRPC_WITH_GLOG
  FLAGS_minloglevel = google::GLOG_ERROR;
#else
  logging::SetMinLogLevel(logging::BLOG_ERROR);
#endif
  std::signal(SIGUSR1, Deschedule);
  const butil::EndPoint address = FreeAddress();
  brpc::Server server;
  CHECK_EQ(0, braft::add_service(&server, address));
  CHECK_EQ(0, server.Start(address, nullptr));
  EXPECT(!VotesForShorterLog(server, false));
  EXPECT(VotesForShorterLog(server, true));
  if (raftrig::failures > 0) return EXIT_FAILURE;
  std::puts("braft acknowledged entry 2, and then voted for a candidate whose log ends with entry 1");
}
