#ifndef RAFTRIG_BRAFT_FRONT_CONNECTION_H_
#define RAFTRIG_BRAFT_FRONT_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "group.h"
#include "leaders.h"
#include "replica.h"

namespace raftrig::front {

// kRestoring is the reason when Store::Look fails.
constexpr char kRestoring[] = "the node is installing a snapshot";

// Connection holds one client's buffers and unsent answers. Only the Server's thread uses it.
class Connection {
 public:
  explicit Connection(int socket) : fd(socket) {}

  // Answer queues the outcome of a proposal. reason must be a string literal, or null.
  void Answer(uint32_t id, Outcome outcome, const char* reason) {
    ids_[outcome - kApplied].push_back(id);
    if (reason != nullptr) reason_ = reason;
  }

  // AnswerRead queues a read that may be served. Its value is looked up when the socket has
  // room, so a client that does not read cannot make the server buffer many values.
  void AnswerRead(uint32_t id, uint64_t key) { reads_.push_back({id, key}); }

  size_t Queued() const { return ids_[0].size() + ids_[1].size() + ids_[2].size() + reads_.size(); }

  // Flush sends answers, and leaves out non-empty if more remain. It returns false on an error.
  bool Flush(const Groups& groups, const Leaders& leaders);

  // Trim frees the capacity of empty buffers.
  void Trim();

  int fd;                 // -1 once closed
  std::string in;         // received and not yet handled
  std::string out;        // encoded and not yet sent in full
  size_t pending = 0;     // writes, reads and calls that wait for the Replica
  uint64_t active = 0;    // the tick of the last input
  uint32_t events = 0;    // registered with epoll
  bool proposes = false;  // it carries proposals, not calls
  bool calls = false;
  bool inform = false;  // the client does not have the current leadership
  bool dirty = false;   // in the Server's list of connections to flush

 private:
  struct Read {
    uint32_t id;
    uint64_t key;
  };

  void Encode(const Groups& groups, const Leaders& leaders);
  void EncodeReads(const Groups& groups);

  std::vector<uint32_t> ids_[3];  // by Outcome
  std::deque<Read> reads_;
  const char* reason_ = nullptr;
  size_t sent_ = 0;  // of out
  uint64_t known_ = 0;  // the last change of Leaders that the client has
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_CONNECTION_H_
