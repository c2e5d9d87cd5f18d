#ifndef RAFTRIG_BRAFT_MEMBER_H_
#define RAFTRIG_BRAFT_MEMBER_H_

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <braft/raft.h>
#include <braft/storage.h>

#include "deferred_files.h"
#include "turn.h"

namespace raftrig {

// Member is what both state machines share: leadership, the configuration, and snapshot files.
// braft calls the on_ methods one at a time.
class Member : public braft::StateMachine {
 public:
  struct Hooks {
    // fatal is called once when the node has failed and takes no part any more.
    std::function<void(const std::string&)> fatal;
    std::function<void()> leadership_changed = [] {};
  };

  // file is the name of a snapshot's only file. With sync, that is synced before braft is told.
  Member(const char* file, bool sync, Hooks hooks);

  // DeferSnapshots leaves each snapshot unwritten until the returned file system opens it. It must
  // precede Node::init.
  DeferredFiles* DeferSnapshots();

  const Turns& turns() const { return turns_; }

  // LeaderTerm is the term in which this node leads and takes requests, or -1.
  int64_t LeaderTerm() const { return leader_term_.load(std::memory_order_acquire); }

  // Followed is the leader that this node follows; it is empty if there is none.
  braft::PeerId Followed() const;

  // Term is the last term in which this node has started, led or followed.
  int64_t Term() const { return term_.load(); }

  // Snapshot is the last entry that the newest snapshot has; 0 for none.
  int64_t Snapshot() const { return snapshot_.load(); }

  // Started marks the end of Node::init, in a term. Snapshots loaded after it come from a leader.
  void Started(int64_t term);
  uint64_t SnapshotsInstalled() const { return installed_.load(); }

  // Voters is the last configuration that this node has applied.
  std::vector<braft::PeerId> Voters() const;

  // LogBytes estimates the memory of the entries that were applied since the newest snapshot.
  uint64_t LogBytes() const { return log_bytes_.load(std::memory_order_relaxed); }

  // StateBytes is about the size of a snapshot.
  virtual uint64_t StateBytes() const = 0;

  void on_snapshot_save(braft::SnapshotWriter* writer, braft::Closure* done) final;
  int on_snapshot_load(braft::SnapshotReader* reader) final;
  void on_leader_start(int64_t term) final;
  void on_leader_stop(const butil::Status& status) final;
  void on_start_following(const braft::LeaderChangeContext&) final;
  void on_stop_following(const braft::LeaderChangeContext&) final;
  void on_error(const braft::Error& error) final;
  void on_configuration_committed(const braft::Configuration& conf, int64_t index) override;

 protected:
  // Capture returns a function that writes the current state, and that runs concurrently with
  // on_apply. When it returns false, errno has the reason.
  virtual std::function<bool(FILE*)> Capture() = 0;

  // Restore replaces the state with a snapshot that ends at index.
  virtual bool Restore(FILE* file, int64_t index) = 0;

  // Count accounts for an applied entry. on_apply must call it.
  void Count(const braft::Iterator& entry) {
    constexpr uint64_t kOverhead = 200;  // braft's LogEntry and its share of RPC buffers
    log_bytes_.store(LogBytes() + entry.data().size() + kOverhead, std::memory_order_relaxed);
    index_ = entry.index();
  }

 private:
  struct SaveTask;
  static void* Save(void* task);
  void Follow(const braft::PeerId& leader);
  void Reach(int64_t term);

  const char* const file_;
  const bool sync_;
  const Hooks hooks_;
  Turns turns_;
  scoped_refptr<DeferredFiles> deferred_;
  int64_t index_ = 0;  // of the last entry applied
  std::atomic<int64_t> leader_term_{-1}, term_{0}, snapshot_{0};
  std::atomic<uint64_t> installed_{0}, log_bytes_{0};
  std::atomic<bool> started_{false};
  mutable std::mutex mutex_;
  std::vector<braft::PeerId> voters_;
  braft::PeerId followed_;
};

// Hosted is one Raft group in this process.
struct Hosted {
  braft::Node* node;
  Member* member;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_MEMBER_H_
