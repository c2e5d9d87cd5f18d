#ifndef RAFTRIG_BRAFT_FRONT_SERVER_H_
#define RAFTRIG_BRAFT_FRONT_SERVER_H_

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "connection.h"
#include "group.h"
#include "leaders.h"
#include "listener.h"
#include "replica.h"

namespace raftrig::front {

// Server is the common front end (docs/frontend.md): one epoll thread that does not use brpc.
// Each round reads the ready sockets, takes the Replicas' results, and writes once to each
// connection that has answers.
class Server {
 public:
  // The constructor and Start throw std::runtime_error.
  Server(const std::string& ip, int port);
  ~Server();

  void Start(Groups groups);
  // Stop stops reading, and returns when the Replicas have ended everything that they were given.
  void Stop();
  int Port() const { return listener_.Port(); }

  // A Replica calls these on any thread. reason must be a string literal, or null.
  void Complete(const Ticket* tickets, size_t count, Outcome outcome, const char* reason);
  void Confirmed(uint64_t id, bool ok);
  void LeadershipChanged(uint32_t group);

 private:
  struct Completion {
    Ticket ticket;
    Outcome outcome;
    const char* reason;
  };
  // Inbox is what other threads hand to the Server's.
  struct Inbox {
    std::vector<Completion> completions;
    std::vector<std::pair<Connection*, std::string>> responses;
    std::vector<std::pair<uint64_t, bool>> confirmed;
    std::vector<uint32_t> changed;  // groups
    bool stop = false;
  };
  struct Read {
    Connection* connection;
    uint32_t id;
    uint64_t key;
  };
  struct Confirmation {
    uint32_t group;
    std::vector<Read> reads;
  };
  // Work is what one group has yet to do.
  struct Work {
    std::vector<Write> writes;  // of the request that is being handled
    // Linearizable reads share a confirmation, but not one that began before they arrived.
    std::vector<Read> waiting;
    size_t confirmations = 0;  // that are outstanding
    std::chrono::steady_clock::time_point last_confirmation_began;
    size_t backlog = 0;  // its part of backlog_
    bool busy = false;   // in busy_
  };

  template <typename F>
  void Post(F change);
  void Run();
  void Watch(int operation, int fd, uint32_t events, const void* data);
  void Tick();
  void Accept();
  void Receive(Connection* c);
  void Handle(Connection* c, std::string_view more);
  bool HandleFrame(Connection* c, Kind kind, std::string_view message);
  void HandleProposals(Connection* c);
  void HandleProposal(Connection* c, const Proposal& p);
  bool Admit(Connection* c, const Proposal& p, uint32_t group, size_t size);
  void TakeInbox();
  void Submit();
  void Confirm(uint32_t group);
  void RefreshLeadership();
  void Touch(Connection* c);
  void Flush(Connection* c);
  void Close(Connection* c);

  Groups groups_;
  Listener listener_;
  const File epoll_, wake_, timer_;
  std::thread thread_;

  std::mutex mutex_;
  Inbox inbox_;
  std::atomic<bool> awake_{false};  // the thread will look at inbox_ without being woken

  // The rest belongs to the Server's thread.
  Inbox taken_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<Connection*> dirty_;
  size_t open_ = 0, max_open_ = 0;
  std::vector<char> buffer_;
  std::vector<Proposal> proposals_;
  std::vector<Work> work_;         // by group
  std::vector<uint32_t> writing_;  // the groups with Work::writes
  std::vector<uint32_t> busy_;     // the groups with something to submit or confirm
  std::map<uint64_t, Confirmation> confirming_;  // by id
  uint64_t last_confirmation_ = 0;
  size_t backlog_ = 0;  // estimated memory of what waits for the Replicas
  Leaders leaders_;
  uint64_t tick_ = 0;
  bool stopping_ = false;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_SERVER_H_
