#ifndef RAFTRIG_BRAFT_MACHINE_H_
#define RAFTRIG_BRAFT_MACHINE_H_

#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include <braft/raft.h>

#include "member.h"
#include "state.h"

namespace raftrig {

// Pending is a command that this node proposed, until it is answered. braft
// runs it once: after OnApplied when the command was applied here, else with a
// status that says why not.
class Pending : public braft::Closure {
 public:
  explicit Pending(const Command& command) : command_(command) {}

  const Command& command() const { return command_; }
  const Result& result() const { return result_; }
  void set_result(const Result& result) { result_ = result; }

  // Run answers the client and deletes this.
  void Run() override = 0;

 private:
  const Command command_;
  Result result_;
};

// NeverAppended says whether a command that failed with this status has not
// entered the log, so that it is certainly not applied.
bool NeverAppended(const butil::Status& status);

// Machine is the state machine of the native front end.
class Machine : public Member {
 public:
  Machine(bool sync, Hooks hooks) : Member("counters", sync, std::move(hooks)) {}

  // Look has f see the state at one moment, and the index of the last entry that it
  // holds. What has been acknowledged is in it. f must not wait for anything.
  template <typename F>
  void Look(F f) const {
    std::lock_guard<std::mutex> lock(mutex_);
    f(state_, applied_);
  }

  uint64_t StateBytes() const override;
  void on_apply(braft::Iterator& iter) override;
  void on_configuration_committed(const braft::Configuration& conf, int64_t index) override;

 private:
  std::function<bool(FILE*)> Capture() override;
  bool Restore(FILE* file, int64_t index) override;

  std::vector<Pending*> answers_;  // of the batch that is being applied

  mutable std::mutex mutex_;  // of what only braft's calls change
  State state_;
  int64_t applied_ = 0;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_MACHINE_H_
